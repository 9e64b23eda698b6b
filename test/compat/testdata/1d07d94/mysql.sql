CREATE TABLE IF NOT EXISTS `holdfast_locks` (
  name        VARBINARY(1024) NOT NULL PRIMARY KEY,
  state       VARBINARY(16)   NOT NULL,
  owner       VARBINARY(255)  NOT NULL,
  token       BIGINT          NOT NULL CHECK (token < 9007199254740992),
  granted_at  BIGINT          NOT NULL,
  expires_at  BIGINT          NOT NULL,
  wanted_at   BIGINT          NOT NULL DEFAULT 0,
  request     BIGINT          NOT NULL,
  client      MEDIUMBLOB      NOT NULL,
  shared_from BIGINT          NOT NULL DEFAULT 0,
  permits     INT             NOT NULL DEFAULT 0
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

CREATE TABLE IF NOT EXISTS `holdfast_locks_meta` (
  id          INT    NOT NULL PRIMARY KEY,
  version     INT    NOT NULL,
  token_floor BIGINT NOT NULL,
  swept_at    BIGINT NOT NULL
) ENGINE = InnoDB;

CREATE TABLE IF NOT EXISTS `holdfast_locks_queue` (
  id         BIGINT          NOT NULL PRIMARY KEY,
  name       VARBINARY(1024) NOT NULL,
  arrival    BIGINT          NOT NULL AUTO_INCREMENT,
  owner      VARBINARY(255)  NOT NULL,
  expires_at BIGINT          NOT NULL,
  kind       VARBINARY(16)   NOT NULL,
  shared     TINYINT         NOT NULL,
  arrived_at BIGINT          NOT NULL,
  client     MEDIUMBLOB      NOT NULL,
  permits    INT             NOT NULL DEFAULT 0,
  capacity   INT             NOT NULL DEFAULT 0,
  KEY by_arrival (arrival),
  KEY by_name (name, arrival),
  KEY by_shared (shared, name, arrival)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

CREATE TABLE IF NOT EXISTS `holdfast_locks_shared` (
  id         BIGINT          NOT NULL PRIMARY KEY,
  name       VARBINARY(1024) NOT NULL,
  state      VARBINARY(16)   NOT NULL,
  owner      VARBINARY(255)  NOT NULL,
  token      BIGINT          NOT NULL,
  granted_at BIGINT          NOT NULL,
  expires_at BIGINT          NOT NULL,
  request    BIGINT          NOT NULL,
  client     MEDIUMBLOB      NOT NULL,
  permits    INT             NOT NULL DEFAULT 0,
  KEY by_expiry (name, expires_at)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

CREATE TABLE IF NOT EXISTS `holdfast_locks_values` (
  name       VARBINARY(1024) NOT NULL PRIMARY KEY,
  version    BIGINT          NOT NULL,
  data       MEDIUMBLOB      NOT NULL,
  written_at BIGINT          NOT NULL,
  expires_at BIGINT          NOT NULL,
  request    BIGINT          NOT NULL,
  KEY by_expiry (expires_at)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

CREATE TABLE IF NOT EXISTS `holdfast_fence` (
  name VARBINARY(1024) NOT NULL PRIMARY KEY,
  token BIGINT NOT NULL,
  read_token BIGINT NOT NULL DEFAULT 0,
  uses BIGINT NOT NULL DEFAULT 0
) ENGINE=InnoDB ROW_FORMAT=DYNAMIC;

INSERT INTO holdfast_fence (name, token, read_token, uses) VALUES
('account:7', '8000000000000010', '8000000000000020', '3073587545305513984'),
('{user:42}:café', '8000000000000010', '8000000000000020', '3073587545305513984');

INSERT INTO holdfast_locks (name, state, owner, token, granted_at, expires_at, wanted_at, request, client, shared_from, permits) VALUES
('27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '1799121199432657', '2114481259349141', '0', '0', '', '0', '0'),
('360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '1799121199434323', '2114481259259976', '0', '0', '', '0', '0'),
('59d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '1799121191787712', '2114481250442005', '0', '0', '', '0', '0'),
('8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '1799121182385020', '2114481242239417', '0', '0', '', '0', '0'),
('9953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '1799121182104743', '2114481241940616', '0', '0', '', '0', '0'),
('adopted', 'held', '57e39d80-f467-4bb7-a81e-577f8e543862:9062796598532759991', '8000021000000001', '1799121199103562', '2114481199104282', '0', '6874245957757364373', 'detached=true&host=vm&label=deploy&pid=13581&program=holdfast&started=1799121199085&notes=1', '0', '0'),
('depot/repaired', 'free', 'd70b24b8-5914-458c-8fdd-8087b9b9392d:822777990853970962', '8000000000000002', '1799121190355173', '1799121190370361', '0', '5055659939914550381', 'host=vm&label=manual+run&pid=12389&program=holdfast&started=1799121190351&notes=1', '0', '0'),
('depot/waiting', 'held', '583491e0-8eaa-4aa4-8f34-3d90281452ce:3822888923651280987', '8000018000000001', '1799121190442127', '2114481190442127', '1799121191784310', '3005371640360572959', 'host=vm&label=label-depot%2Fwaiting&pid=12465&program=holdfast&started=1799121190431&notes=1', '0', '0'),
('detached', 'held', '405b71f8-fe22-4c1c-96bb-29da3cec0b58:3282501464676924735', '8000020000000001', '1799121198964158', '2114481198964984', '0', '6939325371568815263', 'detached=true&host=vm&label=deploy&pid=13523&program=holdfast&started=1799121198949&notes=1', '0', '0'),
('failed-run', 'free', '68e241fa-8563-4813-b37c-9e5996ab553d:5689105751861816414', '8000012000000001', '1799121185686779', '1799121185705414', '0', '4628906577737194205', 'host=vm&label=false&pid=11612&program=holdfast&started=1799121185680&notes=1', '0', '0'),
('failed-tick', 'free', 'c07f275d-0ee1-43b6-9ff9-734d9b28c583:438961738038330083', '8000015000000003', '1799121186444147', '1799121186469693', '0', '3271161715525404172', 'host=vm&label=false&pid=11841&program=holdfast&started=1799121186435&notes=1', '0', '0'),
('held', 'held', '829a6816-3011-40fa-8a48-60f1a3217b81:7037370978015052213', '8000003000000001', '1799121181468787', '2114481181468787', '0', '289263596303557565', 'host=vm&label=label-held&pid=9970&program=holdfast&started=1799121181460&notes=1', '0', '0'),
('jobs/100%', 'held', 'dd0c8a38-e2d5-43d5-a235-1286965705eb:1018202890162285411', '8000005000000001', '1799121181680705', '2114481181680705', '0', '8744246398750382249', 'host=vm&label=label-jobs%2F100%25&pid=10141&program=holdfast&started=1799121181675&notes=1', '0', '0'),
('leader', 'held', 'cb157f72-3676-45d7-af75-1b178a6b548d:1670328887678575813', '8000007000000001', '1799121183484124', '2114481183484124', '0', '569379167035164325', 'host=vm&label=cat&pid=10795&program=holdfast&started=1799121183476&notes=1', '0', '0'),
('left', 'held', '68e627c4-f14c-4a5b-851c-6c9584001c04:2388196506626360730', '8000000000000001', '1799121199260504', '2114481199260504', '1799121199431166', '9008547806353393733', 'host=vm&label=sh&pid=13647&program=holdfast&started=1799121199249&notes=1', '0', '0'),
('mutex-queue', 'held', 'ee6b0695-cadf-4669-b9fd-2ae70451c4a1:4414527913441740528', '8000000000000001', '1799121181939424', '2114481181939424', '1799121182100875', '6160916204169785833', 'host=vm&label=label-mutex-queue&pid=10292&program=holdfast&started=1799121181918&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1799121185052728', '2114481185053180', '0', '7068544441884896676', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1799121184832163', '2114481184919818', '0', '603801802307474161', '', '8000010000000001', '4'),
('plain-queue', 'held', 'fa1c77e5-b186-4fbf-bc53-2b5d13f9f797:4533662611813219384', '8000000000000001', '1799121182239547', '2114481182239547', '1799121182383945', '6797934513675703034', 'host=vm&label=label-plain-queue&pid=10378&program=holdfast&started=1799121182234&notes=1', '0', '0'),
('private-agent', 'held', 'da38ae9c-085d-8d91-880b-f9be1aeeb2a7:3371751364006670000', '8000019000000001', '1799121196778572', '2114481196778572', '0', '8930817252649462063', 'host=vm&label=&pid=4242&program=caller&started=1799121196770&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1799121183987703', '2114481183988880', '1799121184088909', '8704973038014435751', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1799121183719239', '2114481183831832', '0', '3814796188909693963', '', '8000009000000001', '0'),
('released', 'free', '7d2ac57d-cf49-4be1-a003-eb6b2b25505e:1409132352944038376', '8000001000000001', '1799121181264467', '1799121181284909', '0', '1063532353073334303', 'host=vm&label=true&pid=9866&program=holdfast&started=1799121181260&notes=1', '0', '0'),
('resting', 'resting', '167a6ed6-e54c-4824-9128-50568897c92a:4480801018326070749', '8000002000000001', '1799121181369180', '2114481181370516', '0', '8184876357105261885', 'host=vm&label=nightly&pid=9907&program=holdfast&started=1799121181364&notes=1', '0', '0'),
('retried-run', 'free', '863ef4d7-f54f-4529-b69c-477c78115fcb:2355634038534633862', '8000017000000002', '1799121186949677', '1799121186971498', '0', '1621975667463703591', 'host=vm&label=true&pid=11979&program=holdfast&started=1799121186944&notes=1', '0', '0'),
('revoked', 'revoked', '5e181251-6e95-4591-891a-744f1f2d238f:4141639712366234971', '8000006000000001', '1799121181780536', '2114481181780536', '0', '8869717263953767531', 'host=vm&label=label-revoked&pid=10218&program=holdfast&started=1799121181774&notes=1', '0', '0'),
('right', 'held', '8fd35ed8-0cff-49d0-9259-c19fd2680d49:5129031452751428829', '8000000000000001', '1799121199349137', '2114481199349137', '1799121199428919', '310251016946408340', 'host=vm&label=sh&pid=13696&program=holdfast&started=1799121199340&notes=1', '0', '0'),
('running-run', 'held', 'cda7e003-9c4a-4789-b723-291248c3f1b4:7194171253402346686', '8000013000000001', '1799121185798470', '2114481185798470', '0', '7445266888293342928', 'host=vm&label=label-running-run&pid=11651&program=holdfast&started=1799121185792&notes=1', '0', '0'),
('running-tick', 'held', 'c1d2fc90-b371-48f4-912a-2fcdc6a3e8ef:4598473852861038095', '8000016000000003', '1799121186698553', '2114481186698553', '0', '6949015808128195497', 'host=vm&label=cat&pid=11922&program=holdfast&started=1799121186693&notes=1', '0', '0'),
('shared-agent', 'held', 'fa0ea703-99f5-8c1b-93b7-b6dc98648960:5468150951711341471', '8000000000000001', '1799121196835151', '2114481196835151', '0', '9038656329677520237', 'host=vm&label=&pid=13321&program=agent+agent&started=1799121196807&notes=1', '0', '0'),
('shop/overlapping', 'free', 'eb4fd182-a019-4a8f-974d-3bf233331df8:5696177071443721736', '8000000000000001', '1799121190147425', '1799121190172520', '0', '8516052065028162792', 'host=vm&label=&pid=12112&program=holdfast&started=1799121187441&notes=1', '0', '0'),
('shop/paused', 'free', '028d6da5-bfc2-4e72-824a-6a156fe3c7b9:2775088680395339785', '8000000000000002', '1799121187236807', '1799121187256330', '0', '3578425577095223785', 'host=vm&label=manual+run&pid=12067&program=holdfast&started=1799121187233&notes=1', '0', '0'),
('succeeded-run', 'free', '58c824e2-c7d3-4062-b1c1-82980651c546:3502811182354181848', '8000011000000001', '1799121185607312', '1799121185617354', '0', '8356470216200661311', 'host=vm&label=true&pid=11577&program=holdfast&started=1799121185603&notes=1', '0', '0'),
('succeeded-tick', 'free', 'c09aeb1a-dfaa-4e52-aabe-4e3410f96242:3848280104056313216', '8000014000000003', '1799121186167066', '1799121186190404', '0', '8648657955565030073', 'host=vm&label=true&pid=11761&program=holdfast&started=1799121186160&notes=1', '0', '0'),
('writer', 'held', '36d5e941-aac1-4fe5-880f-05623c398e30:1691837947285814096', '8000008000000001', '1799121183619784', '2114481183619784', '0', '4257949304552472307', 'kind=write&host=vm&label=label-writer&pid=10875&program=holdfast&started=1799121183609&notes=1', '0', '0'),
('{user:42}:café', 'held', 'e7a4e2f0-9bdb-4b2e-becb-1b474de1d810:6698541857968466240', '8000004000000001', '1799121181593428', '2114481181593428', '0', '1309241509415899579', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=10074&program=holdfast&started=1799121181587&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1799121181170728');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('139293503861166172', 'mutex-queue', '1', '5088556f-f7c3-484e-b328-8e73b1d567e5:9090575885139386318', '1799121207099146', 'mutex', '0', '1799121182103140', 'host=vm&label=label-mutex-queue&pid=10340&program=holdfast&started=1799121182092&notes=1', '0', '0'),
('1670624357176428409', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '291513f9-a1b0-4d0a-b676-c057372b5172:5587544810750927678', '1799121210437774', 'mutex', '0', '1799121199434626', 'host=vm&label=true&pid=13695&program=holdfast&started=1799121199395&notes=1', '0', '0'),
('2157821040521572754', 'read-queue', '5', '27e81614-06d0-428f-9d74-4aff25261f30:8193024097245021757', '1799121207444759', 'read', '1', '1799121184462001', 'host=vm&label=label-read-queue&pid=11270&program=holdfast&started=1799121184437&notes=1', '0', '0'),
('2472631643097181147', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', 'bda356df-577f-4278-ab5a-e132631c28e3:9068073824336429254', '1799121210438471', 'mutex', '0', '1799121199438366', 'host=vm&label=true&pid=13712&program=holdfast&started=1799121199402&notes=1', '0', '0'),
('27669869019146205', 'permit-queue', '7', '6ebaf70b-337d-44d7-9ab8-103e75571328:5963549035553320760', '1799121207525866', 'permit', '0', '1799121185531499', 'host=vm&label=label-permit-queue&pid=11543&program=holdfast&started=1799121185520&notes=1', '1', '3'),
('4803749750071809160', 'read-queue', '4', '71b94cb6-b51d-4d8d-84e5-36f78c8ad952:4374396840277565084', '1799121207071727', 'write', '0', '1799121184091083', 'host=vm&label=label-read-queue&pid=11128&program=holdfast&started=1799121184063&notes=1', '0', '0'),
('5412568456172209989', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'e02bbb1e-068d-4dcb-ba66-2601bf11e152:799248195794800081', '1799121213410109', 'mutex', '0', '1799121182386417', 'host=vm&label=label-plain-queue&pid=10420&program=holdfast&started=1799121182376&notes=1', '0', '0'),
('6531453242111549338', 'permit-queue', '6', '8cd95bb6-8f13-4b5e-942f-9057c7d736c7:6180690665851621010', '1799121207155995', 'permit', '0', '1799121185164942', 'host=vm&label=label-permit-queue&pid=11506&program=holdfast&started=1799121185147&notes=1', '3', '3'),
('9057044577412613021', 'mutex-queue', '2', 'f715d795-88ea-4fca-8a7d-6844e03e399a:2500222419959192227', '1799121207194143', 'mutex', '0', '1799121182201853', 'host=vm&label=label-mutex-queue&pid=10361&program=holdfast&started=1799121182189&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1391606681297208482', 'permit-queue', 'held', '90052718-2f28-4151-9b42-871e9962e192:2405584131949427624', '8000000000000001', '1799121185053180', '2114481185053180', '7068544441884896676', 'host=vm&label=label-permit-queue&pid=11470&program=holdfast&started=1799121185045&notes=1', '1'),
('1579280646141306425', 'permits', 'revoked', 'e0c9ecf0-9cc9-41b9-8064-c474a79371b4:5279937597935598036', '8000010000000003', '1799121184919818', '2114481184919818', '5835906793618820124', 'host=vm&label=label-permits&pid=11412&program=holdfast&started=1799121184908&notes=1', '1'),
('6325970168005639384', 'permits', 'held', '4706d65d-1e3f-495b-b429-b280911afed4:344916316474390983', '8000010000000002', '1799121184881896', '2114481184881896', '5347199645951623508', 'host=vm&label=label-permits&pid=11387&program=holdfast&started=1799121184874&notes=1', '2'),
('699895986262749263', 'readers', 'revoked', 'e3c5f9ce-6cbe-4fbd-a7cf-3478718057f5:9038594966845042047', '8000009000000003', '1799121183831168', '2114481183831168', '7346066674148282144', 'host=vm&label=label-readers&pid=10994&program=holdfast&started=1799121183814&notes=1', '0'),
('7008933941419114034', 'readers', 'held', '8f413529-c852-4680-9571-4512a2aed256:2418760215066244073', '8000009000000002', '1799121183774564', '2114481183774564', '1347978974376855023', 'host=vm&label=label-readers&pid=10961&program=holdfast&started=1799121183755&notes=1', '0'),
('7764984587478268848', 'read-queue', 'held', 'd23805ca-7fba-4046-a70a-bf21d4ddd0b8:4716407120159028966', '8000000000000001', '1799121183988157', '2114481183988157', '3512492493323733529', 'host=vm&label=label-read-queue&pid=11081&program=holdfast&started=1799121183978&notes=1', '0'),
('8121890651623367460', 'readers', 'held', 'a71be503-7d08-4b99-894c-78ae70d0d0ab:8573310023367997700', '8000009000000001', '1799121183719848', '2114481183719848', '3054954732155975495', 'host=vm&label=label-readers&pid=10945&program=holdfast&started=1799121183711&notes=1', '0'),
('8302879125239692554', 'permits', 'held', '8fe3ce50-a0f5-4129-876e-67ed5d0e19d2:104821509385155204', '8000010000000001', '1799121184834539', '2114481184834539', '436308004872512683', 'host=vm&label=label-permits&pid=11354&program=holdfast&started=1799121184818&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('depot/repaired', '1799121190289897', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":12389,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":12000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":64984870,"started":"2027-01-05T03:53:10.357Z","ran_ns":9434872,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-05T03:53:10.289Z","ran_ns":8319238,"outcome":"failed","text":"exit code 1"}]}', '1799121190369854', '1838433190369726', '9067065245794602269'),
('depot/waiting', '1799121190234659', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":12302,"period_ns":31536000000000000,"outcome":"failed","took_ns":8118889,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-05T03:53:10.234Z","ran_ns":8099901}', '1799121190244026', '1838433190243884', '8928615669087785577'),
('failed-run', '1799121185687352', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":11612,"period_ns":86400000000000,"outcome":"failed","took_ns":10088867,"program":"false","started":"2027-01-05T03:53:05.687Z","ran_ns":10050199}', '1799121185704439', '1799812385704224', '2774490727999264765'),
('failed-tick', '1799121186327777', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":11841,"period_ns":31536000000000000,"outcome":"failed","took_ns":19954157,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":49529498,"started":"2027-01-05T03:53:06.445Z","ran_ns":19920516,"success":"2027-01-05T03:53:06.343Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-05T03:53:06.391Z","ran_ns":9334237,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-05T03:53:06.327Z","ran_ns":16939520,"outcome":"succeeded","text":"exit code 0"}]}', '1799121186467697', '1838433186467226', '6566118374610280661'),
('holdfast:group:depot', '1799121190484073', '{"kind":"group","group":{"replicas":[{"id":"ZDUJ2PK6HWZA","host":"vm","pid":12485,"version":"(devel)","started":"2027-01-05T03:53:10.471Z","seen":"2027-01-05T03:53:10.729Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-05T03:53:10.724Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-05T03:53:10.484Z","dropped":"2027-01-05T03:53:10.724Z"}],"changes":1799121190484001}}', '1799121190730089', '1806897190729959', '1148356400860684411'),
('holdfast:group:mill', '1799121195601210', '{"kind":"group","group":{"replicas":[{"id":"SZ34OKT3ZLKT","host":"vm","pid":13023,"version":"(devel)","started":"2027-01-05T03:53:15.588Z","seen":"2027-01-05T03:53:15.977Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-05T03:53:15.909Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-05T03:53:15.77Z","dropped":"2027-01-05T03:53:15.909Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-05T03:53:15.729Z","dropped":"2027-01-05T03:53:15.77Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-05T03:53:15.601Z","dropped":"2027-01-05T03:53:15.729Z"}],"changes":1799121195601005}}', '1799121195977761', '1806897195977374', '983645987032904021'),
('holdfast:group:shop', '1799121187063968', '{"kind":"group","group":{"replicas":[{"id":"PQCE7SO6RHFP","host":"vm","pid":12112,"version":"(devel)","started":"2027-01-05T03:53:07.435Z","seen":"2027-01-05T03:53:10.181Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-05T03:53:07.453Z","stopped":"2027-01-05T03:53:10.181Z"},{"digest":"d280c04946e02133","loaded":"2027-01-05T03:53:07.063Z","stopped":"2027-01-05T03:53:07.083Z"}],"changes":1799121187063002}}', '1799121190181501', '1806897190181382', '7654904483445072407'),
('holdfast:job:depot/removed', '1799121190489681', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:53:10.489Z","since":"2027-01-05T03:53:10.489Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-05T03:53:10.747Z"}}', '1799121190747601', '1822168800000417', '8897816983893742193'),
('holdfast:job:depot/repaired', '1799121190362581', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:53:10.727Z","since":"2027-01-05T03:53:10.489Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:53:10.362Z","ran_ns":4446732,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-05T03:53:10.366446732Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '1799121190728110', '1822168800000299', '1521795856177742387'),
('holdfast:job:depot/waiting', '1799121190487421', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:53:10.726Z","since":"2027-01-05T03:53:10.487Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-05T03:53:10.489Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job\'s lock was held by pid 12465 on vm since 03:53:10 (holdfast label-depot/waiting)"}}}', '1799121195494254', '1822168800001019', '6604807114287332021'),
('holdfast:job:mill/orphaned', '1799121195606475', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:53:15.779Z","since":"2027-01-05T03:53:15.606Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '1799121195783144', '1822168800003906', '8927311955633902691'),
('holdfast:job:mill/returned', '1799121195610103', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:53:15.784Z","since":"2027-01-05T03:53:15.887Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-05T03:53:15.688Z","until":"2027-01-05T03:53:15.887Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '1799121195890279', '1822168800003089', '6637270289113757167'),
('holdfast:job:shop/overlapping', '1799121187459273', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-05T03:53:07.459Z","since":"2027-01-05T03:53:07.459Z","due":"2027-01-05T03:53:10Z","next":"2027-01-05T03:53:15Z","runs":[{"token":8000000000000001,"tick":"2027-01-05T03:53:10Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-05T03:53:10.171Z","ran_ns":2613368,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-05T03:53:10Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-05T03:53:10.171Z","ran_ns":2613368,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"a2aadd00ff082986","claim":"6MOY2IG4CCCB"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '1799121190177161', '1806897190177072', '6761245500738480373'),
('holdfast:job:shop/paused', '1799121187068651', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-05T03:53:07.068Z","since":"2027-01-05T03:53:07.351Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-05T03:53:07.404Z","host":"vm"},{"since":"2027-01-05T03:53:07.306Z","until":"2027-01-05T03:53:07.351Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:53:07.247Z","ran_ns":1801458,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:53:07.158Z","ran_ns":4037747,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-05T03:53:07.162037747Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:53:07.247Z","ran_ns":1801458,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '1799121187405334', '9223372036854775807', '5140946843640342589'),
('holdfast:waits:68e627c4', '1799121202428683', '{"kind":"waits","waits":[{"id":"291513f9-a1b0-1","client":"291513f9","host":"vm","pid":13695,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1799121199422,"written_ms":1799121202445,"holds":["f76c6316c5b9d565"],"seen":"f7e4abd45ebce249"}]}', '1799121202446327', '1799121262446193', '2498769975972291319'),
('holdfast:waits:8fd35ed8', '1799121202435532', '{"kind":"waits","waits":[{"id":"bda356df-577f-1","client":"bda356df","host":"vm","pid":13712,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1799121199428,"written_ms":1799121202447,"holds":["178cd09d35d335a3"],"seen":"f7e4abd45ebce249"}]}', '1799121202448526', '1799121262447917', '8138563523152039165'),
('holdfast:waits:da38ae9c:calls', '1799121198773485', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1799121196766}]}', '1799121198774426', '1799121258774112', '6755827074725114389'),
('holdfast:waits:fa0ea703:calls', '1799121198815323', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1799121196805,"hold":"b09670683079780e"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1799121196805}]}', '1799121198818206', '1799121258817711', '3542985811913988509'),
('latch', '1799121185856528', '{"kind":"latch","count":2,"round":132905129700140,"updates":"AAB44GMLaywAF7iKJxjWVw=="}', '1799121185890812', '9223372036854775807', '4842524491244718449'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":10795}', '1799121183485323', '1799124783485209', '8686177891273016529'),
('opened-latch', '1799121185919559', '{"kind":"latch","round":4127834130104248,"updates":"AA6qPkcEP7gAGA/Y9xmGvA=="}', '1799121185971627', '1799124785971415', '7945150225988402693'),
('retried-run', '1799121186878562', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":11979,"period_ns":86400000000000,"outcome":"succeeded","took_ns":18304281,"program":"true","retries":1,"delay_ns":67445872,"started":"2027-01-05T03:53:06.95Z","ran_ns":18258112,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-05T03:53:06.878Z","ran_ns":18984375,"outcome":"failed","text":"exit code 1"}]}', '1799121186970312', '1799812386969965', '579339893226592637'),
('running-run', '1799121185799974', '{"kind":"once","token":8000013000000001,"host":"vm","pid":11651,"period_ns":86400000000000,"took_ns":31782243,"program":"cat","started":"2027-01-05T03:53:05.799Z"}', '1799121185833787', '1799812385833408', '8465268647553230817'),
('running-tick', '1799121186613082', '{"kind":"once","token":8000016000000003,"host":"vm","pid":11922,"period_ns":31536000000000000,"took_ns":25993298,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":30652796,"started":"2027-01-05T03:53:06.699Z","success":"2027-01-05T03:53:06.629Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-05T03:53:06.667Z","ran_ns":6086653,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-05T03:53:06.613Z","ran_ns":16618557,"outcome":"succeeded","text":"exit code 0"}]}', '1799121186726690', '1838433186726230', '3780646401163412997'),
('shop/overlapping', '1799121190148122', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":12112,"period_ns":5000000000,"outcome":"succeeded","took_ns":22728640,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-05T03:53:10Z","next":"2027-01-05T03:53:15Z","started":"2027-01-05T03:53:10.148Z","ran_ns":22699306}', '1799121190171750', '1806897195171535', '4882561001837984587'),
('succeeded-run', '1799121185607966', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":11577,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":5110663,"program":"true","started":"2027-01-05T03:53:05.607Z","ran_ns":5086837}', '1799121185614067', '1831348385613804', '6729372637832125375'),
('succeeded-tick', '1799121186061644', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":11761,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":18709506,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":51897557,"started":"2027-01-05T03:53:06.167Z","ran_ns":18671819,"success":"2027-01-05T03:53:06.076Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-05T03:53:06.113Z","ran_ns":13524797,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-05T03:53:06.061Z","ran_ns":15508336,"outcome":"succeeded","text":"exit code 0"}]}', '1799121186189021', '1838433186188708', '2124073618838811891');
