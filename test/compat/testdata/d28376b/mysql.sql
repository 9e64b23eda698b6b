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
('account:7', '8000000000000010', '8000000000000020', '1'),
('{user:42}:café', '8000000000000010', '8000000000000020', '1');

INSERT INTO holdfast_locks (name, state, owner, token, granted_at, expires_at, wanted_at, request, client, shared_from, permits) VALUES
('27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '1798719415272282', '2114079474467210', '0', '0', '', '0', '0'),
('360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '1798719415211596', '2114079474092489', '0', '0', '', '0', '0'),
('8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '1798719343955116', '2114079402883465', '0', '0', '', '0', '0'),
('9953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '1798719339762342', '2114079398949131', '0', '0', '', '0', '0'),
('adopted', 'held', 'bea54a5c-5518-4126-b447-581f5d19c0c3:4596193968365144136', '8000020000000001', '1798719412890236', '2114079412923993', '0', '1155953870868858772', 'detached=true&host=vm&label=deploy&pid=27552&program=holdfast&started=1798719412630&notes=1', '0', '0'),
('detached', 'held', '34dc0e3c-fac4-4dd3-bc35-67a84b77b780:8795008673109959099', '8000019000000001', '1798719411601862', '2114079411633723', '0', '1858702211307968002', 'detached=true&host=vm&label=deploy&pid=27414&program=holdfast&started=1798719411318&notes=1', '0', '0'),
('failed-run', 'free', '915239a2-b4d5-48ee-ba99-5df2eac7fbde:8673626820564641500', '8000012000000001', '1798719368142588', '1798719368606146', '0', '2558020760425168273', 'host=vm&label=false&pid=23159&program=holdfast&started=1798719367762&notes=1', '0', '0'),
('failed-tick', 'free', '03601258-5b29-421a-9d4b-90f3fbbeab01:2549039628293419600', '8000015000000003', '1798719381337326', '1798719381630327', '0', '4807671993282488246', 'host=vm&label=false&pid=24552&program=holdfast&started=1798719380880&notes=1', '0', '0'),
('held', 'held', 'b75f64e1-7e02-45d1-88fe-7327f6c9bf86:6388563977770263188', '8000003000000001', '1798719334061328', '2114079334061328', '0', '6493699340997588524', 'host=vm&label=label-held&pid=18511&program=holdfast&started=1798719333826&notes=1', '0', '0'),
('jobs/100%', 'held', 'ce985a75-3b5b-4a6f-9897-e4bf2ac30ebf:4442861634426151487', '8000005000000001', '1798719336463315', '2114079336463315', '0', '8841611529236638005', 'host=vm&label=label-jobs%2F100%25&pid=18901&program=holdfast&started=1798719336180&notes=1', '0', '0'),
('leader', 'held', 'f766dd3e-eaec-4d58-baca-a3b7c01addd9:8505360705636276347', '8000007000000001', '1798719346287687', '2114079346287687', '0', '4373426811338043593', 'host=vm&label=cat&pid=20673&program=holdfast&started=1798719346089&notes=1', '0', '0'),
('left', 'held', '8fb99140-db6e-47f4-bc9d-ee93d5a5a7eb:831635286729401455', '8000000000000001', '1798719413999089', '2114079413999089', '1798719415058408', '7988010312896504972', 'host=vm&label=sh&pid=27621&program=holdfast&started=1798719413830&notes=1', '0', '0'),
('mutex-queue', 'held', '8ebf6c01-0c9f-448f-b0f7-05330770e096:4045205623185766438', '8000000000000001', '1798719338860215', '2114079338860215', '1798719339490063', '9182248053404540520', 'host=vm&label=label-mutex-queue&pid=19360&program=holdfast&started=1798719338535&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1798719359124772', '2114079359216852', '0', '2577355104973981587', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1798719355195309', '2114079356904733', '0', '6055601958171338553', '', '8000010000000001', '4'),
('plain-queue', 'held', '3dcc334d-cb3e-40fb-9434-845b4ea605ff:7014283385236922740', '8000000000000001', '1798719342794847', '2114079342794847', '1798719343752217', '8622265301740208415', 'host=vm&label=label-plain-queue&pid=20070&program=holdfast&started=1798719342557&notes=1', '0', '0'),
('private-agent', 'held', '6f252e94-2d30-4f27-8e94-6076cce5465f:2044092052891419211', '8000018000000001', '1798719407640132', '2114079407640132', '0', '4429818247295539192', 'host=vm&label=&pid=4242&program=caller&started=1798719407422&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1798719350543553', '2114079350600078', '1798719351706613', '3024984706487832546', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1798719348160082', '2114079349078705', '0', '3372044352464692764', '', '8000009000000001', '0'),
('resting', 'resting', 'f068fea0-d7d8-48af-ac37-10af1cad619e:5378540323630378398', '8000002000000001', '1798719332971632', '2114079333004703', '0', '5178709836676518455', 'host=vm&label=nightly&pid=18358&program=holdfast&started=1798719332862&notes=1', '0', '0'),
('retried-run', 'free', '8ac0e7bf-fa5a-4e72-94ec-445ada8b2d43:7200481745638880029', '8000017000000002', '1798719392156798', '1798719392672676', '0', '8420381905495355224', 'host=vm&label=true&pid=25457&program=holdfast&started=1798719391778&notes=1', '0', '0'),
('revoked', 'revoked', '11c0d3e8-7369-4b3e-a8a2-6209984b843b:1325864861434113149', '8000006000000001', '1798719337463923', '2114079337463923', '0', '6323670139673475081', 'host=vm&label=label-revoked&pid=19110&program=holdfast&started=1798719337184&notes=1', '0', '0'),
('right', 'held', '8ef8b3c7-d2e3-449c-92fd-350bc9c49668:2476293486422469850', '8000000000000001', '1798719414348682', '2114079414348682', '1798719415013662', '5442527112720439003', 'host=vm&label=sh&pid=27644&program=holdfast&started=1798719414141&notes=1', '0', '0'),
('running-run', 'held', '8f5245e8-d08b-45ae-b25f-2076a038be9d:6960120220187138400', '8000013000000001', '1798719369676962', '2114079369676962', '0', '4084002160452757509', 'host=vm&label=label-running-run&pid=23308&program=holdfast&started=1798719369395&notes=1', '0', '0'),
('running-tick', 'held', 'b05adba8-e993-4d6c-846f-10187535c15c:9073685492457537083', '8000016000000003', '1798719386672299', '2114079386672299', '0', '4161649084672013430', 'host=vm&label=cat&pid=25038&program=holdfast&started=1798719386040&notes=1', '0', '0'),
('shared-agent', 'held', '22f9e88c-9207-4800-b050-be7bf1c97ea4:5217707480753964268', '8000000000000001', '1798719407999878', '2114079407999878', '0', '7335083888325505306', 'host=vm&label=&pid=27136&program=agent+agent&started=1798719407759&notes=1', '0', '0'),
('shop/overlapping', 'free', 'a64f3f81-dbaf-42ef-9f59-e78a5910d884:3202111695040114464', '8000000000000001', '1798719405379987', '1798719405847182', '0', '7107468692240549358', 'host=vm&label=&pid=26401&program=holdfast&started=1798719400690&notes=1', '0', '0'),
('shop/paused', 'free', '963903ec-e5f2-4dc0-ad6b-6aece48cf971:7679351309903222016', '8000000000000002', '1798719398156207', '1798719398450113', '0', '2964921099002101818', 'host=vm&label=manual+run&pid=26105&program=holdfast&started=1798719397804&notes=1', '0', '0'),
('succeeded-run', 'free', 'd4028ae6-10f0-4257-8471-8d5e16cdbda1:9152688178744402765', '8000011000000001', '1798719365520746', '1798719365835153', '0', '7651574345401704711', 'host=vm&label=true&pid=23033&program=holdfast&started=1798719365061&notes=1', '0', '0'),
('succeeded-tick', 'free', '8f96b535-4968-4281-abe7-00a2fd0c849d:3264634240470834245', '8000014000000003', '1798719376576771', '1798719376823955', '0', '7561007284232290156', 'host=vm&label=true&pid=24186&program=holdfast&started=1798719375864&notes=1', '0', '0'),
('writer', 'held', 'bcb4d5c1-8ee3-4613-8b63-4305c63b7f21:3150471774948663382', '8000008000000001', '1798719347385862', '2114079347385862', '0', '5065167395974356550', 'kind=write&host=vm&label=label-writer&pid=20865&program=holdfast&started=1798719347204&notes=1', '0', '0'),
('{user:42}:café', 'held', '298a0e73-26c5-4915-88b5-cfb7f30c744f:2568114672485726289', '8000004000000001', '1798719335268797', '2114079335268797', '0', '8754645345497225312', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=18714&program=holdfast&started=1798719335052&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000001000000001', '1798719422644531');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('3328835961131205847', 'read-queue', '5', 'cd209fb0-5817-4ac5-83b3-8c407ed67d98:7824662247803211346', '1798719430232284', 'read', '1', '1798719353350517', 'host=vm&label=label-read-queue&pid=21810&program=holdfast&started=1798719353105&notes=1', '0', '0'),
('3732838139051220997', 'read-queue', '4', 'e51099eb-a00e-4b89-89ae-508bec0d0020:6887046651094384464', '1798719430558694', 'write', '0', '1798719351812432', 'host=vm&label=label-read-queue&pid=21635&program=holdfast&started=1798719351443&notes=1', '0', '0'),
('4100043539465376669', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '8', 'cb5b898c-4d4c-4e55-aad9-2dc0c606fe2f:7943993971634991823', '1798719434144824', 'mutex', '0', '1798719415085052', 'host=vm&label=true&pid=27641&program=holdfast&started=1798719414538&notes=1', '0', '0'),
('5634195390101438358', 'mutex-queue', '1', '0d5aca34-3c34-47e5-8c59-5cb4891dfff4:8190425907740642039', '1798719430410813', 'mutex', '0', '1798719339528629', 'host=vm&label=label-mutex-queue&pid=19494&program=holdfast&started=1798719339298&notes=1', '0', '0'),
('6050905123168098946', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '9', '6dcafe9f-2ecd-4027-8603-3b1381e9de2f:7124172177691013784', '1798719434179485', 'mutex', '0', '1798719415125444', 'host=vm&label=true&pid=27669&program=holdfast&started=1798719414487&notes=1', '0', '0'),
('6720936486634474586', 'mutex-queue', '2', 'b272207d-d716-4e4b-a270-10fc95e57325:4579322841754564058', '1798719430778389', 'mutex', '0', '1798719342029332', 'host=vm&label=label-mutex-queue&pid=19950&program=holdfast&started=1798719341713&notes=1', '0', '0'),
('71058043928496538', 'permit-queue', '7', '2a89fd1e-a000-4658-a92b-5799f789df73:8721250972484062734', '1798719430398188', 'permit', '0', '1798719363488149', 'host=vm&label=label-permit-queue&pid=22915&program=holdfast&started=1798719363277&notes=1', '1', '3'),
('7422547367104398247', 'permit-queue', '6', '85832adb-ef3c-42a8-b1d0-c445befa550d:7444802994709217030', '1798719430630847', 'permit', '0', '1798719361037373', 'host=vm&label=label-permit-queue&pid=22678&program=holdfast&started=1798719360485&notes=1', '3', '3'),
('94309418953515243', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '9e0fb1dc-6f7d-4b80-a596-bf937adb7ca0:8928048666179950489', '1798719435507819', 'mutex', '0', '1798719343813816', 'host=vm&label=label-plain-queue&pid=20213&program=holdfast&started=1798719343507&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1798100390075977060', 'permits', 'revoked', '194a612b-e878-436b-b3ad-e1f89eedf054:7608935723085048152', '8000010000000003', '1798719356904733', '2114079356904733', '8384277945821538864', 'host=vm&label=label-permits&pid=22154&program=holdfast&started=1798719356476&notes=1', '1'),
('2523794112021098229', 'readers', 'held', '9fc0f6af-799a-429b-953d-c93084ef8ae2:6747207158400767548', '8000009000000001', '1798719348161478', '2114079348161478', '7891103902704038502', 'host=vm&label=label-readers&pid=21050&program=holdfast&started=1798719348009&notes=1', '0'),
('3536455525665170999', 'permit-queue', 'held', '3aa66049-4ab3-45d3-8ce6-d56847422156:5494105251708078730', '8000000000000001', '1798719359216852', '2114079359216852', '2577355104973981587', 'host=vm&label=label-permit-queue&pid=22434&program=holdfast&started=1798719358749&notes=1', '1'),
('4600916713822758824', 'read-queue', 'held', '067149a3-79f5-4669-b922-947cb532c577:366104085206557218', '8000000000000001', '1798719350561740', '2114079350561740', '2588202911863848795', 'host=vm&label=label-read-queue&pid=21505&program=holdfast&started=1798719350359&notes=1', '0'),
('6996886912025938728', 'permits', 'held', '2023d830-c5b2-4c14-a93f-3475be723e29:5305715317448761436', '8000010000000002', '1798719356153382', '2114079356153382', '3294151881038153096', 'host=vm&label=label-permits&pid=22056&program=holdfast&started=1798719355694&notes=1', '2'),
('8169519337348515951', 'readers', 'held', 'f64b9a3d-f4cd-4b21-9816-9c3f4e53d26e:3773085756828225275', '8000009000000002', '1798719348496485', '2114079348496485', '725425557211618395', 'host=vm&label=label-readers&pid=21113&program=holdfast&started=1798719348329&notes=1', '0'),
('8446759875353907307', 'readers', 'revoked', '5cde2606-1706-4b3b-9d0d-97f8bd72c8ef:3440814031416416571', '8000009000000003', '1798719349021953', '2114079349021953', '3404569025683357025', 'host=vm&label=label-readers&pid=21191&program=holdfast&started=1798719348692&notes=1', '0'),
('8452435553592369081', 'permits', 'held', '1f8fb5eb-e540-4886-acc0-b46e46dc62d7:6209047667941598886', '8000010000000001', '1798719355274381', '2114079355274381', '1462474052698493050', 'host=vm&label=label-permits&pid=21972&program=holdfast&started=1798719354886&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('failed-run', '1798719368167869', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":23159,"period_ns":86400000000000,"outcome":"failed","took_ns":328588114,"program":"false","started":"2026-12-31T12:16:08.167Z","ran_ns":328525468}', '1798719368556653', '1799410568556102', '5821223879127858063'),
('failed-tick', '1798719379408757', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":24552,"period_ns":31536000000000000,"outcome":"failed","took_ns":57375751,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":955163581,"started":"2026-12-31T12:16:21.444Z","ran_ns":57321465,"success":"2026-12-31T12:16:19.514Z","earlier":[{"token":8000015000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:20.373Z","ran_ns":247052467,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:19.408Z","ran_ns":106114793,"outcome":"succeeded","text":"exit code 0"}]}', '1798719381600094', '1838031381596407', '4202155835483621091'),
('holdfast:job:shop/overlapping', '1798719401205729', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2026-12-31T12:16:41.205Z","since":"2026-12-31T12:16:41.205Z","due":"2026-12-31T12:16:45Z","next":"2026-12-31T12:16:50Z","runs":[{"token":8000000000000001,"tick":"2026-12-31T12:16:45Z","attempt":1,"overlapping":true,"host":"vm","started":"2026-12-31T12:16:45.712Z","ran_ns":145951655,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2026-12-31T12:16:45Z","attempt":1,"overlapping":true,"host":"vm","started":"2026-12-31T12:16:45.712Z","ran_ns":145951655,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"662ac78049a88b2f","claim":"5C6Z5TOXXB2E"}]}}', '1798719406133244', '1806495406132845', '7289781022823090643'),
('holdfast:job:shop/paused', '1798719394115541', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 6 *","registered":"2026-12-31T12:16:34.115Z","since":"2026-12-31T12:16:39.8Z","due":"2027-06-01T00:00:00Z","next":"2028-06-01T00:00:00Z","pauses":[{"since":"2026-12-31T12:16:40.424Z","host":"vm"},{"since":"2026-12-31T12:16:39.157Z","until":"2026-12-31T12:16:39.8Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2026-12-31T12:16:38.233Z","ran_ns":30510964,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2026-12-31T12:16:36.703Z","ran_ns":165638,"outcome":"succeeded","text":"exit code 0"}],"success":"2026-12-31T12:16:36.703165638Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2026-12-31T12:16:38.233Z","ran_ns":30510964,"outcome":"failed","text":"exit code 3","output":"disk full"}}}', '1798719400444375', '9223372036854775807', '7549768007000332111'),
('holdfast:waits:22f9e88c:calls', '1798719409802638', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1798719407749,"hold":"ab56e9492822a872"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1798719407749}]}', '1798719419932278', '1798719479917076', '6266647447010442961'),
('holdfast:waits:8ef8b3c7', '1798719418151424', '{"kind":"waits","waits":[{"id":"6dcafe9f-2ecd-1","client":"6dcafe9f","host":"vm","pid":27669,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798719414997,"written_ms":1798719418457,"holds":["ea02373ec9598ea8"],"seen":"961afe53ee297224"}]}', '1798719418493847', '1798719478493377', '3482859408475299653'),
('holdfast:waits:8fb99140', '1798719418189803', '{"kind":"waits","waits":[{"id":"cb5b898c-4d4c-1","client":"cb5b898c","host":"vm","pid":27641,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798719414998,"written_ms":1798719419925,"holds":["c3e48ff2efb61955"],"seen":"961afe53ee297224"}]}', '1798719419944840', '1798719479944359', '928856331301654531'),
('latch', '1798719370473200', '{"kind":"latch","count":2,"round":1269497028623671,"updates":"AASCmc9vPTcAHM5OFMwFTA=="}', '1798719371076300', '9223372036854775807', '8581634715315102419'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":20673}', '1798719406437209', '1798723006436820', '2253472424089911875'),
('opened-latch', '1798719371837848', '{"kind":"latch","round":3511812004279819,"updates":"AAx5+XMIdgsACD2iftuE6Q=="}', '1798719372417924', '1798722972417397', '6927754677185791729'),
('retried-run', '1798719390820046', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":25457,"period_ns":86400000000000,"outcome":"succeeded","took_ns":272656465,"program":"true","retries":1,"delay_ns":1301163686,"started":"2026-12-31T12:16:32.21Z","ran_ns":272603603,"earlier":[{"token":8000017000000001,"host":"vm","started":"2026-12-31T12:16:30.82Z","ran_ns":363968107,"outcome":"failed","text":"exit code 1"}]}', '1798719392569847', '1799410592569282', '1843753850874321987'),
('running-run', '1798719369741299', '{"kind":"once","token":8000013000000001,"host":"vm","pid":23308,"period_ns":86400000000000,"took_ns":361925632,"program":"cat","started":"2026-12-31T12:16:09.741Z"}', '1798719370174447', '1799410570173939', '3036250924882769149'),
('running-tick', '1798719383974293', '{"kind":"once","token":8000016000000003,"host":"vm","pid":25038,"period_ns":31536000000000000,"took_ns":76706824,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":1092772759,"started":"2026-12-31T12:16:26.697Z","success":"2026-12-31T12:16:24.124Z","earlier":[{"token":8000016000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:25.49Z","ran_ns":56781308,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:23.974Z","ran_ns":150720211,"outcome":"succeeded","text":"exit code 0"}]}', '1798719386965131', '1838031386964111', '7380887638474021897'),
('shop/overlapping', '1798719405422741', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":26401,"period_ns":5000000000,"outcome":"succeeded","took_ns":166507295,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2026-12-31T12:16:45Z","next":"2026-12-31T12:16:50Z","started":"2026-12-31T12:16:45.422Z","ran_ns":166446739}', '1798719405765806', '1806495410765252', '3537357739497573085'),
('succeeded-run', '1798719365537994', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":23033,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":141830583,"program":"true","started":"2026-12-31T12:16:05.537Z","ran_ns":141768677}', '1798719365778178', '1830946565760049', '6367377427865485515'),
('succeeded-tick', '1798719374307884', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":24186,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":39551095,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":1157827620,"started":"2026-12-31T12:16:16.657Z","ran_ns":39502987,"success":"2026-12-31T12:16:14.444Z","earlier":[{"token":8000014000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:15.436Z","ran_ns":39542163,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:14.307Z","ran_ns":137651328,"outcome":"succeeded","text":"exit code 0"}]}', '1798719376757568', '1838031376733192', '1011624340786314357');
