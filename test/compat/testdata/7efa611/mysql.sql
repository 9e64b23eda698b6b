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
('27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '1798794304457404', '2114154364022134', '0', '0', '', '0', '0'),
('360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '1798794304620261', '2114154363748361', '0', '0', '', '0', '0'),
('59d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '1798794290513588', '2114154348314510', '0', '0', '', '0', '0'),
('8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '1798794255923324', '2114154315196026', '0', '0', '', '0', '0'),
('9953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '1798794254093519', '2114154313567656', '0', '0', '', '0', '0'),
('adopted', 'held', 'ea31c5a9-23f6-458a-bbf5-11a867cbf2bf:1789230441432573444', '8000021000000001', '1798794302443224', '2114154302479571', '0', '3551130678591496359', 'detached=true&host=vm&label=deploy&pid=16579&program=holdfast&started=1798794302232&notes=1', '0', '0'),
('depot/repaired', 'free', '0bf568ec-5aaf-442f-9d54-ff0bb0715b29:6027768678632116961', '8000000000000002', '1798794287559443', '1798794287715321', '0', '8811228494631007985', 'host=vm&label=manual+run&pid=14627&program=holdfast&started=1798794287416&notes=1', '0', '0'),
('depot/waiting', 'held', '5055668e-55a0-4434-a08f-58c7b1191cee:3404590276574778558', '8000018000000001', '1798794288269753', '2114154288269753', '1798794290374303', '1159150333945144228', 'host=vm&label=label-depot%2Fwaiting&pid=14789&program=holdfast&started=1798794288171&notes=1', '0', '0'),
('detached', 'held', 'fc4bd7e4-4580-4b4d-a719-890b25654318:9016482313251300977', '8000020000000001', '1798794301670263', '2114154301675538', '0', '2980011279757427074', 'detached=true&host=vm&label=deploy&pid=16501&program=holdfast&started=1798794301602&notes=1', '0', '0'),
('failed-run', 'free', '681c9d3e-cf74-41c2-8a99-f6ffcb1c9206:1741660137656630972', '8000012000000001', '1798794269973519', '1798794270099051', '0', '3017031034261477359', 'host=vm&label=false&pid=11962&program=holdfast&started=1798794269906&notes=1', '0', '0'),
('failed-tick', 'free', '313cfc75-216c-4602-b7c6-2a7db8bdbda1:4063327408946269143', '8000015000000003', '1798794273717848', '1798794273829039', '0', '1288261371858564163', 'host=vm&label=false&pid=12659&program=holdfast&started=1798794273524&notes=1', '0', '0'),
('held', 'held', '8e0b378d-7e0d-418c-8aee-a32f94489ed9:6154519991097405821', '8000003000000001', '1798794251695252', '2114154251695252', '0', '6744141894496395884', 'host=vm&label=label-held&pid=7204&program=holdfast&started=1798794251631&notes=1', '0', '0'),
('jobs/100%', 'held', '8eedbd9f-49ee-4e5e-bf12-4fc834fc7aa9:1830372648674131145', '8000005000000001', '1798794252710373', '2114154252710373', '0', '3156711526840892051', 'host=vm&label=label-jobs%2F100%25&pid=7522&program=holdfast&started=1798794252656&notes=1', '0', '0'),
('leader', 'held', '12599368-5ebf-496f-add0-c197cd1dadc9:2692901761994351268', '8000007000000001', '1798794258223049', '2114154258223049', '0', '457082139398741338', 'host=vm&label=cat&pid=9273&program=holdfast&started=1798794258135&notes=1', '0', '0'),
('left', 'held', 'df1b913d-ed11-4b0f-9632-85145c45fdaa:2364659995724321227', '8000000000000001', '1798794303725469', '2114154303725469', '1798794304489871', '748743013617929922', 'host=vm&label=sh&pid=16779&program=holdfast&started=1798794303644&notes=1', '0', '0'),
('mutex-queue', 'held', '550b2324-eea1-4e97-9763-29d61ef304c0:1901540854681621690', '8000000000000001', '1798794253521319', '2114154253521319', '1798794253997580', '3052844839932987019', 'host=vm&label=label-mutex-queue&pid=7792&program=holdfast&started=1798794253490&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1798794266135842', '2114154266200064', '0', '3979380994759136741', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1798794264242582', '2114154264829657', '0', '7123177613963536932', '', '8000010000000001', '4'),
('plain-queue', 'held', 'e8b5792e-50d1-4222-a729-db0000f05769:6837115906539623239', '8000000000000001', '1798794255140646', '2114154255140646', '1798794255813726', '2088923294927808705', 'host=vm&label=label-plain-queue&pid=8383&program=holdfast&started=1798794255044&notes=1', '0', '0'),
('private-agent', 'held', '8af2c255-ecb7-8961-93da-0cd725703445:2372735294592580501', '8000019000000001', '1798794297361867', '2114154297361867', '0', '7077708723238705649', 'host=vm&label=&pid=4242&program=caller&started=1798794297257&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1798794260990892', '2114154261042082', '1798794261664177', '7523555524132730730', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1798794259128948', '2114154259772856', '0', '1926729347951479558', '', '8000009000000001', '0'),
('resting', 'resting', 'c170508c-5c4b-441a-a7c6-6449adab7511:3434025877510363119', '8000002000000001', '1798794251229709', '2114154251234552', '0', '2819612978714119804', 'host=vm&label=nightly&pid=7010&program=holdfast&started=1798794251150&notes=1', '0', '0'),
('retried-run', 'free', 'f89f2697-f5a5-48e5-a199-e38d54bcd762:8763823433367897638', '8000017000000002', '1798794277541017', '1798794277664945', '0', '5298327194270029181', 'host=vm&label=true&pid=13309&program=holdfast&started=1798794277378&notes=1', '0', '0'),
('revoked', 'revoked', 'c502b345-0734-4316-af4a-e30edbf16dbb:2340202900124435638', '8000006000000001', '1798794253064802', '2114154253064802', '0', '6386339862240172374', 'host=vm&label=label-revoked&pid=7654&program=holdfast&started=1798794253020&notes=1', '0', '0'),
('right', 'held', '9eddcc15-15d2-4ba6-8775-51bc1d6071a2:3793494031538276414', '8000000000000001', '1798794304025557', '2114154304025557', '1798794304427629', '7283341810978900525', 'host=vm&label=sh&pid=16839&program=holdfast&started=1798794303892&notes=1', '0', '0'),
('running-run', 'held', '3656f1b6-01a1-4700-8b98-ec934fbb083f:754909273844518833', '8000013000000001', '1798794270531572', '2114154270531572', '0', '7252317303372874571', 'host=vm&label=label-running-run&pid=12041&program=holdfast&started=1798794270421&notes=1', '0', '0'),
('running-tick', 'held', '5035bed6-31a6-481f-9ffe-0c88278b0edf:1709062454708187122', '8000016000000003', '1798794275710344', '2114154275710344', '0', '8204594303679317072', 'host=vm&label=cat&pid=12933&program=holdfast&started=1798794275478&notes=1', '0', '0'),
('shared-agent', 'held', '24d25408-5076-806d-9b9e-fc94e2ec0bd9:3684430069218695818', '8000000000000001', '1798794297458012', '2114154297458012', '0', '6029932384156877528', 'host=vm&label=&pid=16138&program=agent+agent&started=1798794297421&notes=1', '0', '0'),
('shop/overlapping', 'free', 'afdbf284-2746-4db7-83cc-fb87d47b53e7:1433644671424681556', '8000000000000001', '1798794285179701', '1798794285394100', '0', '3693697328419750760', 'host=vm&label=&pid=13964&program=holdfast&started=1798794281868&notes=1', '0', '0'),
('shop/paused', 'free', '82537583-f1d4-47dd-b4eb-70f70930efa8:7573320304851844315', '8000000000000002', '1798794279990334', '1798794280038736', '0', '5010423121362112964', 'host=vm&label=manual+run&pid=13685&program=holdfast&started=1798794279832&notes=1', '0', '0'),
('succeeded-run', 'free', '30db6095-668a-4dd5-855c-a0c0b0c6766a:1824509467431018364', '8000011000000001', '1798794269279013', '1798794269374674', '0', '1454076200041793498', 'host=vm&label=true&pid=11811&program=holdfast&started=1798794269143&notes=1', '0', '0'),
('succeeded-tick', 'free', '16d8cae2-5af9-4575-b1bf-578459d5c113:1045316398395461978', '8000014000000003', '1798794272139982', '1798794272214533', '0', '6848568818939218955', 'host=vm&label=true&pid=12351&program=holdfast&started=1798794272044&notes=1', '0', '0'),
('writer', 'held', '0a25250e-b4ff-431d-9070-c5379a5d280b:5017602642642011899', '8000008000000001', '1798794258614253', '2114154258614253', '0', '8016476278486891357', 'kind=write&host=vm&label=label-writer&pid=9436&program=holdfast&started=1798794258543&notes=1', '0', '0'),
('{user:42}:café', 'held', '5e042b79-3343-46e8-b232-452f416b366c:2224991055924693956', '8000004000000001', '1798794252276197', '2114154252276197', '0', '5594873752309708081', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=7353&program=holdfast&started=1798794252190&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000001000000001', '1798794311747726');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1947461633417504489', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', '71cb0098-043f-466c-8b6b-e943fad99b25:5436637924388540617', '1798794319546509', 'mutex', '0', '1798794304533150', 'host=vm&label=true&pid=16905&program=holdfast&started=1798794304213&notes=1', '0', '0'),
('2898104855877502891', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '8770365b-21f4-4d2d-ab93-f3ad67f72947:1334946871705390981', '1798794319126046', 'mutex', '0', '1798794255844991', 'host=vm&label=label-plain-queue&pid=8593&program=holdfast&started=1798794255730&notes=1', '0', '0'),
('3078041578465404106', 'mutex-queue', '1', '009e9d2f-2895-4dc1-b01c-b763487a9417:3106863712945410951', '1798794315980331', 'mutex', '0', '1798794254016638', 'host=vm&label=label-mutex-queue&pid=7947&program=holdfast&started=1798794253954&notes=1', '0', '0'),
('3158231810131183500', 'permit-queue', '6', '28f5e011-8871-4da6-a785-bb2ba3d617a9:3431722769522888176', '1798794316076556', 'permit', '0', '1798794267127066', 'host=vm&label=label-permit-queue&pid=11453&program=holdfast&started=1798794267041&notes=1', '3', '3'),
('376192184908731555', 'read-queue', '4', '85d5c945-c6e9-4e41-a1e9-5a1e2a7ab1db:8136432525691294681', '1798794316575863', 'write', '0', '1798794261710525', 'host=vm&label=label-read-queue&pid=10224&program=holdfast&started=1798794261519&notes=1', '0', '0'),
('3946413849815657168', 'mutex-queue', '2', '728634c6-dfe3-4e58-8a39-8212e9366bd6:3298027945118964932', '1798794316634741', 'mutex', '0', '1798794254734003', 'host=vm&label=label-mutex-queue&pid=8187&program=holdfast&started=1798794254602&notes=1', '0', '0'),
('4378759845307995421', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '861624d3-844d-4dcd-abaa-bb13eb178ac2:8133599700643790419', '1798794319497320', 'mutex', '0', '1798794304463550', 'host=vm&label=true&pid=16837&program=holdfast&started=1798794304182&notes=1', '0', '0'),
('7886697779833490208', 'read-queue', '5', '955955d4-c326-4ae0-8295-368b275f89d9:6372970532579465811', '1798794316661921', 'read', '1', '1798794262801353', 'host=vm&label=label-read-queue&pid=10492&program=holdfast&started=1798794262604&notes=1', '0', '0'),
('9023035264606890136', 'permit-queue', '7', 'a11536e0-0766-4fe4-940c-2ca721bcb363:3615153443096857431', '1798794316199170', 'permit', '0', '1798794268338593', 'host=vm&label=label-permit-queue&pid=11636&program=holdfast&started=1798794268113&notes=1', '1', '3');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('2967928591810731794', 'read-queue', 'held', 'dec308c5-5686-49ce-9ac9-bcaa21e326b1:5254511981806405521', '8000000000000001', '1798794261016210', '2114154261016210', '1506940240733131728', 'host=vm&label=label-read-queue&pid=10014&program=holdfast&started=1798794260802&notes=1', '0'),
('4233073655907399900', 'permit-queue', 'held', '29c43192-dc2a-4e26-9d86-407f46ca9bb1:5684534016226996846', '8000000000000001', '1798794266200064', '2114154266200064', '3979380994759136741', 'host=vm&label=label-permit-queue&pid=11217&program=holdfast&started=1798794265837&notes=1', '1'),
('4703304224537838355', 'permits', 'held', 'aef90811-b09f-4793-93af-dd538fec9c3d:8171168203447881125', '8000010000000002', '1798794264526892', '2114154264526892', '4505983673897331222', 'host=vm&label=label-permits&pid=10830&program=holdfast&started=1798794264395&notes=1', '2'),
('4717181207290411308', 'readers', 'revoked', 'c647ec0a-3711-4277-89ef-545769a12867:5785989908083926161', '8000009000000003', '1798794259767907', '2114154259767907', '984560304914273335', 'host=vm&label=label-readers&pid=9719&program=holdfast&started=1798794259634&notes=1', '0'),
('5147199009914899879', 'permits', 'held', '6bea4351-d695-465c-a9a0-2a67136ffbda:4790404026074758478', '8000010000000001', '1798794264270435', '2114154264270435', '1240934498162160167', 'host=vm&label=label-permits&pid=10774&program=holdfast&started=1798794264113&notes=1', '1'),
('6055663249012029661', 'readers', 'held', '058ff647-9e24-4305-9044-0b800ee82799:8794112821782916679', '8000009000000002', '1798794259457749', '2114154259457749', '172998789142751163', 'host=vm&label=label-readers&pid=9661&program=holdfast&started=1798794259292&notes=1', '0'),
('7076010334888159016', 'readers', 'held', 'f0d3dc1b-6896-468f-a793-101fad6bc463:6068621324602543074', '8000009000000001', '1798794259130403', '2114154259130403', '389003802402688356', 'host=vm&label=label-readers&pid=9578&program=holdfast&started=1798794258987&notes=1', '0'),
('7093401693472633753', 'permits', 'revoked', 'a2112118-75a8-4053-9e2b-5940a1007b7d:4197821131179839810', '8000010000000003', '1798794264829657', '2114154264829657', '4022205255738150800', 'host=vm&label=label-permits&pid=10882&program=holdfast&started=1798794264653&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('depot/repaired', '1798794286861487', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":14627,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":113000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":647047205,"started":"2027-01-01T09:04:47.563Z","ran_ns":45617020,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-01T09:04:46.861Z","ran_ns":55196250,"outcome":"failed","text":"exit code 1"}]}', '1798794287684907', '1838106287684494', '7748802905424964203'),
('depot/waiting', '1798794286344131', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":14366,"period_ns":31536000000000000,"outcome":"failed","took_ns":76282670,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-01T09:04:46.344Z","ran_ns":76214098}', '1798794286532585', '1838106286532054', '2154017613219565907'),
('failed-run', '1798794270005673', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":11962,"period_ns":86400000000000,"outcome":"failed","took_ns":34334609,"program":"false","started":"2027-01-01T09:04:30.005Z","ran_ns":34280236}', '1798794270054913', '1799485470054505', '1273971010049969369'),
('failed-tick', '1798794273030129', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":12659,"period_ns":31536000000000000,"outcome":"failed","took_ns":49320338,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":348775325,"started":"2027-01-01T09:04:33.726Z","ran_ns":49196904,"success":"2027-01-01T09:04:33.063Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-01T09:04:33.351Z","ran_ns":55906046,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-01T09:04:33.03Z","ran_ns":33900948,"outcome":"succeeded","text":"exit code 0"}]}', '1798794273810268', '1838106273798558', '1876306075443016217'),
('holdfast:group:depot', '1798794288617292', '{"kind":"group","group":{"replicas":[{"id":"BA7NSK4FPX3Z","host":"vm","pid":14854,"version":"(devel)","started":"2027-01-01T09:04:48.391Z","seen":"2027-01-01T09:04:49.359Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-01T09:04:49.262Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-01T09:04:48.617Z","dropped":"2027-01-01T09:04:49.262Z"}],"changes":1798794288617001}}', '1798794289363874', '1806570289360158', '3701934574680869143'),
('holdfast:group:shop', '1798794278212940', '{"kind":"group","group":{"replicas":[{"id":"JNU72OBC2KLO","host":"vm","pid":13964,"version":"(devel)","started":"2027-01-01T09:04:41.862Z","seen":"2027-01-01T09:04:45.486Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-01T09:04:42.061Z","stopped":"2027-01-01T09:04:45.486Z"},{"digest":"d280c04946e02133","loaded":"2027-01-01T09:04:38.212Z","stopped":"2027-01-01T09:04:38.973Z"}],"changes":1798794278212002}}', '1798794285490469', '1806570285489941', '2289284013988420275'),
('holdfast:job:depot/removed', '1798794288656703', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-01T09:04:48.656Z","since":"2027-01-01T09:04:48.656Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-01T09:04:49.584Z"}}', '1798794289591173', '1822168800006749', '7727160876506951619'),
('holdfast:job:depot/repaired', '1798794287617480', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-01T09:04:49.336Z","since":"2027-01-01T09:04:48.634Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:04:47.595Z","ran_ns":14131102,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-01T09:04:47.609131102Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '1798794289348484', '1822168800011949', '3943364830962262239'),
('holdfast:job:depot/waiting', '1798794288625547', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-01T09:04:49.284Z","since":"2027-01-01T09:04:48.625Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-01T09:04:48.751Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job\'s lock was held by pid 14789 on vm since 09:04:48 (holdfast label-depot/waiting)"}}}', '1798794293809705', '1822168800001320', '5724916425441829937'),
('holdfast:job:shop/overlapping', '1798794282134888', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-01T09:04:42.134Z","since":"2027-01-01T09:04:42.134Z","due":"2027-01-01T09:04:45Z","next":"2027-01-01T09:04:50Z","runs":[{"token":8000000000000001,"tick":"2027-01-01T09:04:45Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-01T09:04:45.377Z","ran_ns":16438783,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-01T09:04:45Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-01T09:04:45.377Z","ran_ns":16438783,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"16b199fbed4e37be","claim":"WFUJHNLJG7WI"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '1798794285467034', '1806570285465574', '8313402316830368023'),
('holdfast:job:shop/paused', '1798794278282779', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-01T09:04:38.282Z","since":"2027-01-01T09:04:41.17Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-01T09:04:41.641Z","host":"vm"},{"since":"2027-01-01T09:04:40.582Z","until":"2027-01-01T09:04:41.17Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:04:40.02Z","ran_ns":15022504,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:04:39.508Z","ran_ns":9846096,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-01T09:04:39.517846096Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:04:40.02Z","ran_ns":15022504,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '1798794281672086', '9223372036854775807', '6906901084716978003'),
('holdfast:waits:24d25408:calls', '1798794299817343', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1798794297414,"hold":"1e78318dfea4dac5"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1798794297414}]}', '1798794310558502', '1798794370557361', '1258076813307478377'),
('holdfast:waits:8af2c255:calls', '1798794299287987', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1798794297249}]}', '1798794309345669', '1798794369343571', '3920824106362105777'),
('holdfast:waits:9eddcc15', '1798794307656310', '{"kind":"waits","waits":[{"id":"71cb0098-043f-1","client":"71cb0098","host":"vm","pid":16905,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798794304436,"written_ms":1798794307898,"holds":["08e9b6b9775bf3f4"],"seen":"efa4cf77294b366c"}]}', '1798794307915300', '1798794367914932', '328479485122455661'),
('holdfast:waits:df1b913d', '1798794307509236', '{"kind":"waits","waits":[{"id":"861624d3-844d-1","client":"861624d3","host":"vm","pid":16837,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798794304412,"written_ms":1798794307810,"holds":["b48c1cf4959313e2"],"seen":"efa4cf77294b366c"}]}', '1798794307855993', '1798794367845708', '5709982157440802471'),
('latch', '1798794270776310', '{"kind":"latch","count":2,"round":1491324312567851,"updates":"AAVMWf/lQCsACdnDwnrq8g=="}', '1798794270979065', '9223372036854775807', '7101734452021252585'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":9273}', '1798794288303355', '1798797888303023', '5571820578646399097'),
('opened-latch', '1798794271100085', '{"kind":"latch","round":6038645149740027,"updates":"ABV0HaMTK/sAFdwAbQpRWA=="}', '1798794271179924', '1798797871176987', '2594814096389242721'),
('retried-run', '1798794277076452', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":13309,"period_ns":86400000000000,"outcome":"succeeded","took_ns":75999341,"program":"true","retries":1,"delay_ns":443246719,"started":"2027-01-01T09:04:37.553Z","ran_ns":75939435,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-01T09:04:37.076Z","ran_ns":55518428,"outcome":"failed","text":"exit code 1"}]}', '1798794277643262', '1799485477642810', '4600824849852050459'),
('running-run', '1798794270573656', '{"kind":"once","token":8000013000000001,"host":"vm","pid":12041,"period_ns":86400000000000,"took_ns":46326915,"program":"cat","started":"2027-01-01T09:04:30.573Z"}', '1798794270650477', '1799485470649915', '6830485521010441595'),
('running-tick', '1798794274835374', '{"kind":"once","token":8000016000000003,"host":"vm","pid":12933,"period_ns":31536000000000000,"took_ns":56770821,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":487160656,"started":"2027-01-01T09:04:35.728Z","success":"2027-01-01T09:04:34.887Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-01T09:04:35.217Z","ran_ns":68362356,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-01T09:04:34.835Z","ran_ns":52740678,"outcome":"succeeded","text":"exit code 0"}]}', '1798794275818313', '1838106275817718', '4260960137773383047'),
('shop/overlapping', '1798794285211885', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":13964,"period_ns":5000000000,"outcome":"succeeded","took_ns":146435368,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-01T09:04:45Z","next":"2027-01-01T09:04:50Z","started":"2027-01-01T09:04:45.211Z","ran_ns":146345093}', '1798794285381915', '1806570290381342', '4364675569121373035'),
('succeeded-run', '1798794269304734', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":11811,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":27311052,"program":"true","started":"2027-01-01T09:04:29.304Z","ran_ns":27275226}', '1798794269361905', '1831021469359178', '8980369602965381905'),
('succeeded-tick', '1798794271573097', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":12351,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":26784025,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":257546935,"started":"2027-01-01T09:04:32.141Z","ran_ns":26736887,"success":"2027-01-01T09:04:31.604Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-01T09:04:31.841Z","ran_ns":36771919,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-01T09:04:31.573Z","ran_ns":31852050,"outcome":"succeeded","text":"exit code 0"}]}', '1798794272192184', '1838106272191663', '7443939397562644441');
