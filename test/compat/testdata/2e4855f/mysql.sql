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
('27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '1799073030374536', '2114433090021487', '0', '0', '', '0', '0'),
('360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '1799073030401371', '2114433089968199', '0', '0', '', '0', '0'),
('59d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '1799073022491905', '2114433080424349', '0', '0', '', '0', '0'),
('8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '1799073008931623', '2114433068778090', '0', '0', '', '0', '0'),
('9953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '1799073007981002', '2114433067776052', '0', '0', '', '0', '0'),
('adopted', 'held', '82718233-c161-43a2-af33-cee70d9d8b19:206925997801301434', '8000021000000001', '1799073029813938', '2114433029814711', '0', '4022351876454268160', 'detached=true&host=vm&label=deploy&pid=19617&program=holdfast&started=1799073029796&notes=1', '0', '0'),
('depot/repaired', 'free', '763df261-8f79-4498-92a5-1008da167b68:1245014827382116770', '8000000000000002', '1799073020368797', '1799073020379171', '0', '78736276890607933', 'host=vm&label=manual+run&pid=18506&program=holdfast&started=1799073020365&notes=1', '0', '0'),
('depot/waiting', 'held', 'd0968d8e-9c11-4e01-a217-a8348fcc32ad:72716141446469673', '8000018000000001', '1799073020424894', '2114433020424894', '1799073022486489', '8198936392142584824', 'host=vm&label=label-depot%2Fwaiting&pid=18540&program=holdfast&started=1799073020421&notes=1', '0', '0'),
('detached', 'held', '3f28980f-7ba0-4185-8f6b-7c884c694d18:2046032643925471517', '8000020000000001', '1799073029657996', '2114433029658927', '0', '4125863065028026958', 'detached=true&host=vm&label=deploy&pid=19575&program=holdfast&started=1799073029618&notes=1', '0', '0'),
('failed-run', 'free', '500be69d-a4d1-4255-b9c4-feb7078fe35a:9145585777061367136', '8000012000000001', '1799073013186467', '1799073013230406', '0', '7895849226151530097', 'host=vm&label=false&pid=17652&program=holdfast&started=1799073013172&notes=1', '0', '0'),
('failed-tick', 'free', '3749cf42-37ee-4920-96e1-21aca5850207:5752490028572559257', '8000015000000003', '1799073014330605', '1799073014364158', '0', '570843256216690960', 'host=vm&label=false&pid=17871&program=holdfast&started=1799073014318&notes=1', '0', '0'),
('held', 'held', 'b621f5b0-0a0a-41d6-9dfb-32dd12bee435:8456054088954724910', '8000003000000001', '1799073007044018', '2114433007044018', '0', '7275790399301863316', 'host=vm&label=label-held&pid=16324&program=holdfast&started=1799073007020&notes=1', '0', '0'),
('jobs/100%', 'held', 'b65c0aed-d564-4290-932a-6e7eb9b30c77:336685783840623479', '8000005000000001', '1799073007321162', '2114433007321162', '0', '8178243083790139910', 'host=vm&label=label-jobs%2F100%25&pid=16455&program=holdfast&started=1799073007306&notes=1', '0', '0'),
('leader', 'held', 'c49c44f1-d796-464a-8064-a6beb1b91ee4:2814282004748839283', '8000007000000001', '1799073010219266', '2114433010219266', '0', '155955464512620809', 'host=vm&label=cat&pid=17178&program=holdfast&started=1799073010199&notes=1', '0', '0'),
('left', 'held', '995d1e56-2a2d-4c8f-b247-717b17bc23f7:229306680887851805', '8000000000000001', '1799073029970535', '2114433029970535', '1799073030390779', '8152007588432990320', 'host=vm&label=sh&pid=19657&program=holdfast&started=1799073029964&notes=1', '0', '0'),
('mutex-queue', 'held', 'f44b42a7-0895-4c64-aa7b-7bd03c7be496:641540723336723325', '8000000000000001', '1799073007776234', '2114433007776234', '1799073007962426', '2465994552260399834', 'host=vm&label=label-mutex-queue&pid=16594&program=holdfast&started=1799073007761&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1799073012039458', '2114433012041837', '0', '1877650677319611403', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1799073011651601', '2114433011812824', '0', '8430428692538071258', '', '8000010000000001', '4'),
('plain-queue', 'held', 'fe9ec737-dd75-4030-934a-d16166fcc65b:8744227207286023156', '8000000000000001', '1799073008778418', '2114433008778418', '1799073008926286', '4153827930176117885', 'host=vm&label=label-plain-queue&pid=16892&program=holdfast&started=1799073008763&notes=1', '0', '0'),
('private-agent', 'held', 'ccc22b73-a639-8d58-8475-de8dffcf8065:6035285172182257441', '8000019000000001', '1799073027310902', '2114433027310902', '0', '2467617281753532470', 'host=vm&label=&pid=4242&program=caller&started=1799073027297&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1799073010941752', '2114433010945206', '1799073011041471', '1604960452750825448', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1799073010545449', '2114433010742460', '0', '5332775872766279562', '', '8000009000000001', '0'),
('released', 'free', 'b7245311-7d56-459b-943a-adafc039db59:2582999025306255389', '8000001000000001', '1799073006686426', '1799073006710274', '0', '8049819129571614276', 'host=vm&label=true&pid=16200&program=holdfast&started=1799073006675&notes=1', '0', '0'),
('resting', 'resting', 'cf5057a6-ec04-4a84-8eb4-44d766adcd29:4033558045411415749', '8000002000000001', '1799073006830993', '2114433006832417', '0', '8393201757151551158', 'host=vm&label=nightly&pid=16265&program=holdfast&started=1799073006814&notes=1', '0', '0'),
('retried-run', 'free', '76ba5bde-5e21-49d3-b91a-1d21fded0e98:4282161861082680000', '8000017000000002', '1799073015105149', '1799073015133477', '0', '657714666548460383', 'host=vm&label=true&pid=18006&program=holdfast&started=1799073015089&notes=1', '0', '0'),
('revoked', 'revoked', 'ea9040c8-1073-41c0-9ecb-4f4f88e32c58:4743297580304372882', '8000006000000001', '1799073007556284', '2114433007556284', '0', '2041365193127645484', 'host=vm&label=label-revoked&pid=16523&program=holdfast&started=1799073007514&notes=1', '0', '0'),
('right', 'held', '498d1e8a-3f49-4f12-9621-9fa13ae93be9:4912509091624135612', '8000000000000001', '1799073030022558', '2114433030022558', '1799073030367259', '3685964399398117103', 'host=vm&label=sh&pid=19677&program=holdfast&started=1799073030016&notes=1', '0', '0'),
('running-run', 'held', '0ef48405-c9c4-4ecc-b071-05a7b90a7e74:7320007684790751865', '8000013000000001', '1799073013362129', '2114433013362129', '0', '2128205314467838143', 'host=vm&label=label-running-run&pid=17685&program=holdfast&started=1799073013346&notes=1', '0', '0'),
('running-tick', 'held', '40a5c701-6a20-44b6-9b1b-0303479ffcd9:7805987269389568577', '8000016000000003', '1799073014735421', '2114433014735421', '0', '4253735603692107350', 'host=vm&label=cat&pid=17944&program=holdfast&started=1799073014719&notes=1', '0', '0'),
('shared-agent', 'held', '3103e612-cdee-8791-a22d-9f45e73afeb5:6328492362131968750', '8000000000000001', '1799073027343964', '2114433027343964', '0', '290980727238203054', 'host=vm&label=&pid=19432&program=agent+agent&started=1799073027334&notes=1', '0', '0'),
('shop/overlapping', 'free', '195ceb5e-816d-429b-8c71-11ca2c1e18f5:3590256528680965119', '8000000000000001', '1799073020116797', '1799073020179053', '0', '3199815947614611781', 'host=vm&label=&pid=18269&program=holdfast&started=1799073016393&notes=1', '0', '0'),
('shop/paused', 'free', 'fb4352d6-7eb9-414e-8706-ce78fcdf0053:4490320829157809455', '8000000000000002', '1799073016012575', '1799073016039652', '0', '4927623203562225641', 'host=vm&label=manual+run&pid=18206&program=holdfast&started=1799073016006&notes=1', '0', '0'),
('succeeded-run', 'free', '69cbb8b9-54c8-4b2c-b74e-44528df1531b:6052314295432603587', '8000011000000001', '1799073013012206', '1799073013041247', '0', '1021637004302546835', 'host=vm&label=true&pid=17614&program=holdfast&started=1799073012994&notes=1', '0', '0'),
('succeeded-tick', 'free', '5e94c516-e3fd-427e-9eb3-46733e354640:6536834306329765842', '8000014000000003', '1799073013933986', '1799073013958080', '0', '4842704448855377594', 'host=vm&label=true&pid=17796&program=holdfast&started=1799073013915&notes=1', '0', '0'),
('writer', 'held', '041ccdf5-3021-4c51-b81b-67db55b3e83c:5456649207578607869', '8000008000000001', '1799073010387683', '2114433010387683', '0', '6422868528098193348', 'kind=write&host=vm&label=label-writer&pid=17216&program=holdfast&started=1799073010373&notes=1', '0', '0'),
('{user:42}:café', 'held', 'a8b3e7bc-afdf-41b2-834c-0ed87b6d0783:1106141818608079917', '8000004000000001', '1799073007177788', '2114433007177788', '0', '1128558850702955218', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=16389&program=holdfast&started=1799073007166&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1799073006534123');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1220460893462026645', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '9cfd5238-49fc-4fb3-9c6c-739754c5562d:8162404401844054209', '1799073045382467', 'mutex', '0', '1799073030377346', 'host=vm&label=true&pid=19674&program=holdfast&started=1799073030182&notes=1', '0', '0'),
('3007370544995880045', 'read-queue', '5', 'f7986ed2-828e-47ea-8ab9-6543b3230b5f:164181743526148724', '1799073039218174', 'read', '1', '1799073011245472', 'host=vm&label=label-read-queue&pid=17377&program=holdfast&started=1799073011195&notes=1', '0', '0'),
('3078926470534701450', 'permit-queue', '7', 'c8acf482-c15c-44ac-9d12-1b04aa69de97:5768496773686155043', '1799073039487284', 'permit', '0', '1799073012515908', 'host=vm&label=label-permit-queue&pid=17566&program=holdfast&started=1799073012480&notes=1', '1', '3'),
('3092562985914643008', 'mutex-queue', '2', 'ce1f5f8d-96c8-493e-8e82-d0b69aec8085:5594012506632345319', '1799073039414959', 'mutex', '0', '1799073008436951', 'host=vm&label=label-mutex-queue&pid=16793&program=holdfast&started=1799073008400&notes=1', '0', '0'),
('3385105345281145815', 'permit-queue', '6', 'a3f72a6c-b8c9-40af-a9e7-fd7d2c713c41:5683671503028263939', '1799073039213154', 'permit', '0', '1799073012233645', 'host=vm&label=label-permit-queue&pid=17532&program=holdfast&started=1799073012196&notes=1', '3', '3'),
('4654335441642261652', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'ccedbbc3-f5fe-4d8f-9223-1f539e44ac79:2524199120772187617', '1799073043951503', 'mutex', '0', '1799073008929891', 'host=vm&label=label-plain-queue&pid=16937&program=holdfast&started=1799073008910&notes=1', '0', '0'),
('5008694776508410715', 'read-queue', '4', '2fe7e843-ae21-4561-bcf8-511276bc542d:6879554987388189425', '1799073039032804', 'write', '0', '1799073011045415', 'host=vm&label=label-read-queue&pid=17350&program=holdfast&started=1799073011024&notes=1', '0', '0'),
('7530533348312814259', 'mutex-queue', '1', 'b1fe0d93-c3bc-4a05-a1b8-d45351411ad0:6699236961267158276', '1799073038934220', 'mutex', '0', '1799073007980008', 'host=vm&label=label-mutex-queue&pid=16643&program=holdfast&started=1799073007914&notes=1', '0', '0'),
('9112105004470773447', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', '2f43685b-634a-453c-af2d-a9542aca7c08:8966834665745953180', '1799073045405663', 'mutex', '0', '1799073030400106', 'host=vm&label=true&pid=19696&program=holdfast&started=1799073030332&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('298612344238946821', 'readers', 'held', 'd4a26c94-3bef-4df9-823e-7aabfb477ce9:3884808589022428612', '8000009000000001', '1799073010545912', '2114433010545912', '4049995694692824705', 'host=vm&label=label-readers&pid=17256&program=holdfast&started=1799073010526&notes=1', '0'),
('4142476288087022842', 'read-queue', 'held', '0d9ec071-5623-45c4-81ec-0a50478cab0e:1109273698864848266', '8000000000000001', '1799073010942117', '2114433010942117', '659930200216511732', 'host=vm&label=label-read-queue&pid=17326&program=holdfast&started=1799073010933&notes=1', '0'),
('4503775932275150334', 'permits', 'held', '957c9640-a5e8-4012-bec6-5babfd2ab661:2104457840445463299', '8000010000000001', '1799073011657461', '2114433011657461', '7580269569360763628', 'host=vm&label=label-permits&pid=17425&program=holdfast&started=1799073011633&notes=1', '1'),
('6021962717922255496', 'readers', 'revoked', 'd4799106-a900-415c-9269-3ca9830b3667:1394840395051043899', '8000009000000003', '1799073010741806', '2114433010741806', '5590462763955853923', 'host=vm&label=label-readers&pid=17292&program=holdfast&started=1799073010718&notes=1', '0'),
('8038358008248060461', 'readers', 'held', '92a8dff7-fdc2-402a-9237-4a1a769f3c5d:1063605272924304612', '8000009000000002', '1799073010646245', '2114433010646245', '9141099330456236463', 'host=vm&label=label-readers&pid=17272&program=holdfast&started=1799073010612&notes=1', '0'),
('8199587333736234821', 'permits', 'held', 'd312d08b-318d-4f6f-bcfd-844b0e503617:3618731526170271783', '8000010000000002', '1799073011738232', '2114433011738232', '9174486126961989441', 'host=vm&label=label-permits&pid=17442&program=holdfast&started=1799073011712&notes=1', '2'),
('8809835123119362804', 'permits', 'revoked', '8702ba11-2cba-48fe-8647-c276d8d54093:2092048148124136748', '8000010000000003', '1799073011812824', '2114433011812824', '3865750775631156589', 'host=vm&label=label-permits&pid=17462&program=holdfast&started=1799073011799&notes=1', '1'),
('9072110623552844127', 'permit-queue', 'held', 'e4699102-84cd-4598-af00-b1f001dfce24:2061642241362145275', '8000000000000001', '1799073012041837', '2114433012041837', '1877650677319611403', 'host=vm&label=label-permit-queue&pid=17503&program=holdfast&started=1799073012025&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('depot/repaired', '1799073020317930', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":18506,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":9000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":49916085,"started":"2027-01-04T14:30:20.369Z","ran_ns":7427559,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-04T14:30:20.317Z","ran_ns":5051029,"outcome":"failed","text":"exit code 1"}]}', '1799073020378430', '1838385020378265', '1339408130438665'),
('depot/waiting', '1799073020291968', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":18464,"period_ns":31536000000000000,"outcome":"failed","took_ns":5937920,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-04T14:30:20.291Z","ran_ns":5914646}', '1799073020299410', '1838385020299252', '550108847644154965'),
('failed-run', '1799073013195762', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":17652,"period_ns":86400000000000,"outcome":"failed","took_ns":29701381,"program":"false","started":"2027-01-04T14:30:13.195Z","ran_ns":29657068}', '1799073013227028', '1799764213226684', '5763039859476506119'),
('failed-tick', '1799073014183549', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":17871,"period_ns":31536000000000000,"outcome":"failed","took_ns":26923218,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":74801921,"started":"2027-01-04T14:30:14.332Z","ran_ns":26267320,"success":"2027-01-04T14:30:14.197Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-04T14:30:14.254Z","ran_ns":17461710,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-04T14:30:14.183Z","ran_ns":14646158,"outcome":"succeeded","text":"exit code 0"}]}', '1799073014360442', '1838385014360112', '4429998850022973561'),
('holdfast:group:depot', '1799073020461812', '{"kind":"group","group":{"replicas":[{"id":"LRYAGODGWZTY","host":"vm","pid":18557,"version":"(devel)","started":"2027-01-04T14:30:20.453Z","seen":"2027-01-04T14:30:20.516Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-04T14:30:20.507Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-04T14:30:20.461Z","dropped":"2027-01-04T14:30:20.507Z"}],"changes":1799073020461001}}', '1799073020517822', '1806849020516823', '8863050800761398965'),
('holdfast:group:mill', '1799073025826284', '{"kind":"group","group":{"replicas":[{"id":"P36DZRA4YX3S","host":"vm","pid":19130,"version":"(devel)","started":"2027-01-04T14:30:25.8Z","seen":"2027-01-04T14:30:26.495Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-04T14:30:26.433Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-04T14:30:26.283Z","dropped":"2027-01-04T14:30:26.433Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-04T14:30:26.225Z","dropped":"2027-01-04T14:30:26.283Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-04T14:30:25.826Z","dropped":"2027-01-04T14:30:26.225Z"}],"changes":1799073025826005}}', '1799073026496826', '1806849026496633', '398380779414220297'),
('holdfast:group:shop', '1799073015332661', '{"kind":"group","group":{"replicas":[{"id":"AJLQLPIY5Q5X","host":"vm","pid":18269,"version":"(devel)","started":"2027-01-04T14:30:16.387Z","seen":"2027-01-04T14:30:20.191Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-04T14:30:16.418Z","stopped":"2027-01-04T14:30:20.191Z"},{"digest":"d280c04946e02133","loaded":"2027-01-04T14:30:15.332Z","stopped":"2027-01-04T14:30:15.733Z"}],"changes":1799073015332002}}', '1799073020191845', '1806849020191635', '4919599548835949413'),
('holdfast:job:depot/removed', '1799073020468978', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:30:20.468Z","since":"2027-01-04T14:30:20.468Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-04T14:30:20.539Z"}}', '1799073020540282', '1822168800001103', '7745706739462982607'),
('holdfast:job:depot/repaired', '1799073020375309', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:30:20.514Z","since":"2027-01-04T14:30:20.467Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:30:20.374Z","ran_ns":1659448,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-04T14:30:20.375659448Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '1799073020514980', '1822168800000784', '3823699021336529819'),
('holdfast:job:depot/waiting', '1799073020467092', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:30:20.513Z","since":"2027-01-04T14:30:20.467Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-04T14:30:20.703Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job\'s lock was held by pid 18540 on vm since 14:30:20 (holdfast label-depot/waiting)"}}}', '1799073025706553', '1822168800001291', '3295078696733434703'),
('holdfast:job:mill/orphaned', '1799073025854122', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:30:26.285Z","since":"2027-01-04T14:30:25.854Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '1799073026292254', '1822168800007086', '4605684159790453339'),
('holdfast:job:mill/returned', '1799073025858521', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:30:26.299Z","since":"2027-01-04T14:30:26.414Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-04T14:30:26.202Z","until":"2027-01-04T14:30:26.414Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '1799073026415328', '1822168800001148', '7957142798058634091'),
('holdfast:job:shop/overlapping', '1799073016432861', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-04T14:30:16.432Z","since":"2027-01-04T14:30:16.432Z","due":"2027-01-04T14:30:20Z","next":"2027-01-04T14:30:25Z","runs":[{"token":8000000000000001,"tick":"2027-01-04T14:30:20Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-04T14:30:20.171Z","ran_ns":3780299,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-04T14:30:20Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-04T14:30:20.171Z","ran_ns":3780299,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"7e3c647e54bea0f4","claim":"2S6JZJVDEUG6"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '1799073020186027', '1806849020185802', '3039768782330616973'),
('holdfast:job:shop/paused', '1799073015346985', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-04T14:30:15.346Z","since":"2027-01-04T14:30:16.254Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-04T14:30:16.338Z","host":"vm"},{"since":"2027-01-04T14:30:16.163Z","until":"2027-01-04T14:30:16.254Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:30:16.026Z","ran_ns":5826782,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:30:15.89Z","ran_ns":4050165,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-04T14:30:15.894050165Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:30:16.026Z","ran_ns":5826782,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '1799073016339149', '9223372036854775807', '5632911767634005147'),
('holdfast:waits:3103e612:calls', '1799073029341044', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1799073027332,"hold":"f86ae20910bb23f4"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1799073027332}]}', '1799073029342673', '1799073089342485', '1898513828819566019'),
('holdfast:waits:498d1e8a', '1799073033397898', '{"kind":"waits","waits":[{"id":"2f43685b-634a-1","client":"2f43685b","host":"vm","pid":19696,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1799073030389,"written_ms":1799073033417,"holds":["d68d27f26212c094"],"seen":"adac4010edfce23b"}]}', '1799073033424084', '1799073093423892', '577898655470286961'),
('holdfast:waits:995d1e56', '1799073033370266', '{"kind":"waits","waits":[{"id":"9cfd5238-49fc-1","client":"9cfd5238","host":"vm","pid":19674,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1799073030366,"written_ms":1799073034388,"holds":["28a5fbd283d7e331"],"seen":"adac4010edfce23b"}]}', '1799073034389313', '1799073094389122', '6180090448763023377'),
('holdfast:waits:ccc22b73:calls', '1799073029300376', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1799073027296}]}', '1799073029301275', '1799073089301085', '4161584087203448361'),
('latch', '1799073013450266', '{"kind":"latch","count":2,"round":1321352105931623,"updates":"AASxw0Lls2cAEiLPWOcY3Q=="}', '1799073013525463', '9223372036854775807', '1617587710964013961'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":17178}', '1799073010229301', '1799076610229080', '149646704232844687'),
('opened-latch', '1799073013580473', '{"kind":"latch","round":3783171577638694,"updates":"AA1wxkYCbyYAGJxngJIDcw=="}', '1799073013657171', '1799076613657001', '7488163676636571523'),
('retried-run', '1799073015010018', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":18006,"period_ns":86400000000000,"outcome":"succeeded","took_ns":12916067,"program":"true","retries":1,"delay_ns":93215529,"started":"2027-01-04T14:30:15.105Z","ran_ns":12891572,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-04T14:30:15.01Z","ran_ns":28942509,"outcome":"failed","text":"exit code 1"}]}', '1799073015122300', '1799764215122082', '6659591779714028807'),
('running-run', '1799073013363973', '{"kind":"once","token":8000013000000001,"host":"vm","pid":17685,"period_ns":86400000000000,"took_ns":45026188,"program":"cat","started":"2027-01-04T14:30:13.363Z"}', '1799073013411925', '1799764213411670', '1904803606789719809'),
('running-tick', '1799073014557527', '{"kind":"once","token":8000016000000003,"host":"vm","pid":17944,"period_ns":31536000000000000,"took_ns":35684605,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":88333180,"started":"2027-01-04T14:30:14.737Z","success":"2027-01-04T14:30:14.576Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-04T14:30:14.645Z","ran_ns":25458495,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-04T14:30:14.557Z","ran_ns":19537678,"outcome":"succeeded","text":"exit code 0"}]}', '1799073014775833', '1838385014775559', '7431587924078988031'),
('shop/overlapping', '1799073020117365', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":18269,"period_ns":5000000000,"outcome":"succeeded","took_ns":54014912,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-04T14:30:20Z","next":"2027-01-04T14:30:25Z","started":"2027-01-04T14:30:20.117Z","ran_ns":53974857}', '1799073020173867', '1806849025172704', '288548177993840895'),
('succeeded-run', '1799073013012940', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":17614,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":13672945,"program":"true","started":"2027-01-04T14:30:13.012Z","ran_ns":13646485}', '1799073013038277', '1831300213038046', '3003620612113961867'),
('succeeded-tick', '1799073013767868', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":17796,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":14671274,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":81994142,"started":"2027-01-04T14:30:13.935Z","ran_ns":14644544,"success":"2027-01-04T14:30:13.783Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-04T14:30:13.845Z","ran_ns":19047088,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-04T14:30:13.767Z","ran_ns":16215416,"outcome":"succeeded","text":"exit code 0"}]}', '1799073013956546', '1838385013956273', '1057884794608523761');
