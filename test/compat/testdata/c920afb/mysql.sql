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
('adopted', 'held', '8de8e3d6-0eb1-44bd-ad24-194768ab8377:6721600964199465404', '8000015000000001', '1798289065092171', '2113649065093304', '0', '7809269901422524826', 'detached=true&host=vm&label=deploy&pid=29389&program=holdfast&started=1798289065079', '0', '0'),
('detached', 'held', '5542f4b3-8147-45cf-a544-a104b103f49e:6868889340406287970', '8000014000000001', '1798289064893204', '2113649064901204', '0', '7052629930132612184', 'detached=true&host=vm&label=deploy&pid=29365&program=holdfast&started=1798289064880', '0', '0'),
('failed-run', 'free', '82dd5119-db76-4def-a35b-c2e0a40aef1a:707607035498779268', '8000012000000001', '1798289064161229', '1798289064210017', '0', '8136465338827585008', 'host=vm&label=false&pid=29286&program=holdfast&started=1798289064139', '0', '0'),
('held', 'held', '2a8afdd7-09e6-45cc-bf58-5282c0f90330:8289718045727130820', '8000003000000001', '1798289059675700', '2113649059675700', '0', '1090187498024180640', 'host=vm&label=label-held&pid=28607&program=holdfast&started=1798289059665', '0', '0'),
('jobs/100%', 'held', '9a111da2-5a20-430d-8a6b-89fa47271b1a:2308641930265787537', '8000005000000001', '1798289060083585', '2113649060083585', '0', '6464248777777152299', 'host=vm&label=label-jobs%2F100%25&pid=28676&program=holdfast&started=1798289060073', '0', '0'),
('leader', 'held', 'b7ee5870-f572-4ff8-92ae-67d6106d7aa1:672884704727774241', '8000007000000001', '1798289061132774', '2113649061132774', '0', '6257467110023435554', 'host=vm&label=cat&pid=28838&program=holdfast&started=1798289061118', '0', '0'),
('left', 'held', 'a747182b-cff9-4cbb-bf86-198221ecf2e9:811713190158742882', '8000000000000001', '1798289065342873', '2113649065342873', '1798289065637376', '7173443291395976756', 'host=vm&label=sh&pid=29417&program=holdfast&started=1798289065322', '0', '0'),
('mutex-queue', 'held', 'dd1ceeb5-0c9b-4e5e-91e4-09140b4f9c28:8830599813822429108', '8000000000000001', '1798289060495974', '2113649060495974', '1798289060654594', '7651132871692286734', 'host=vm&label=label-mutex-queue&pid=28741&program=holdfast&started=1798289060485', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1798289063131499', '2113649063137721', '0', '5578578899940295086', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1798289062672853', '2113649062902554', '0', '2204990095702192141', '', '8000010000000001', '4'),
('read-queue', 'shared', 'readers', '8000000000000001', '1798289061961600', '2113649061966204', '1798289062221845', '6979241915094703385', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1798289061566721', '2113649061742669', '0', '3758248960071103584', '', '8000009000000001', '0'),
('released', 'free', '0e2c1a25-f7be-4ba8-ae83-82f37bdfc44e:6599461781354618117', '8000001000000001', '1798289059324405', '1798289059353033', '0', '7537923648833448715', 'host=vm&label=true&pid=28535&program=holdfast&started=1798289059317', '0', '0'),
('resting', 'resting', '341d4265-821d-4ec9-94fb-b78bd3455bc8:167474039895404477', '8000002000000001', '1798289059481130', '2113649059491554', '0', '9010788753391318722', 'host=vm&label=nightly&pid=28573&program=holdfast&started=1798289059467', '0', '0'),
('revoked', 'revoked', 'd01ee7e5-3ab3-417b-8db0-82b6cbeabcb8:979255317343044316', '8000006000000001', '1798289060290563', '2113649060290563', '0', '1420795530361304557', 'host=vm&label=label-revoked&pid=28709&program=holdfast&started=1798289060276', '0', '0'),
('right', 'held', 'b5c775d0-d30b-44d1-bd50-446aec9626fd:7938479131231500869', '8000000000000001', '1798289065421908', '2113649065421908', '1798289065556369', '600051909281394741', 'host=vm&label=sh&pid=29433&program=holdfast&started=1798289065414', '0', '0'),
('running-run', 'held', 'd5696fd5-8f32-4e78-974a-350aeb5c75b4:1227162859861458050', '8000013000000001', '1798289064455847', '2113649064455847', '0', '4414733294469804360', 'host=vm&label=label-running-run&pid=29318&program=holdfast&started=1798289064433', '0', '0'),
('succeeded-run', 'free', '24feaddd-4cc5-43a7-8c48-5fc9073139be:7139438579378695523', '8000011000000001', '1798289063918950', '1798289063974138', '0', '5591193430710855702', 'host=vm&label=true&pid=29252&program=holdfast&started=1798289063891', '0', '0'),
('writer', 'held', 'ccedbf44-5758-4981-a73a-e04057264d1f:6353127489342586616', '8000008000000001', '1798289061392813', '2113649061392813', '0', '5273648440147008982', 'kind=write&host=vm&label=label-writer&pid=28875&program=holdfast&started=1798289061372', '0', '0'),
('{user:42}:café', 'held', '056bf2a9-9310-49c4-b7c2-dbb90d28feed:4515971537514394551', '8000004000000001', '1798289059873474', '2113649059873474', '0', '8082659377829793108', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=28642&program=holdfast&started=1798289059864', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1798289059159723');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1850122992456845436', 'read-queue', '4', '4e29068b-c7f0-48e4-b418-43bb9c67b859:2712804642063780490', '1798289073442924', 'read', '1', '1798289062450990', 'host=vm&label=label-read-queue&pid=29060&program=holdfast&started=1798289062428', '0', '0'),
('3130325951046297982', 'read-queue', '3', '80be9fc7-4e20-42f9-a3a0-f0b756ff2ddc:2999995764872248585', '1798289073194989', 'write', '0', '1798289062226095', 'host=vm&label=label-read-queue&pid=29026&program=holdfast&started=1798289062175', '0', '0'),
('4567619616174671704', 'permit-queue', '5', '870a0480-f843-4e25-ae75-a27dd2997a13:7363397024992965643', '1798289073329520', 'permit', '0', '1798289063350463', 'host=vm&label=label-permit-queue&pid=29193&program=holdfast&started=1798289063321', '3', '3'),
('5701064837364953224', 'permit-queue', '6', '67b920e6-e714-4267-af57-20eedca4fd05:7147346331955904484', '1798289073617698', 'permit', '0', '1798289063636809', 'host=vm&label=label-permit-queue&pid=29217&program=holdfast&started=1798289063600', '1', '3'),
('8106266460321152805', 'mutex-queue', '1', '03c04272-580a-4c08-91ee-28d3802d3136:5746608664531729604', '1798289073650941', 'mutex', '0', '1798289060660122', 'host=vm&label=label-mutex-queue&pid=28765&program=holdfast&started=1798289060637', '0', '0'),
('8786801601874286141', 'mutex-queue', '2', '2a82debe-cfa6-4d06-a415-df28919c6fbb:5037460244893279174', '1798289073855138', 'mutex', '0', '1798289060858597', 'host=vm&label=label-mutex-queue&pid=28790&program=holdfast&started=1798289060839', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1408907177841664202', 'permit-queue', 'held', '88c2867d-91b5-41dc-a84c-00a5f3ffb46e:1072938354139070135', '8000000000000001', '1798289063137721', '2113649063137721', '5578578899940295086', 'host=vm&label=label-permit-queue&pid=29170&program=holdfast&started=1798289063112', '1'),
('4316412719869835317', 'permits', 'held', 'f5ebefab-b771-4952-99c4-b6c202693e55:6018723093022835437', '8000010000000001', '1798289062675032', '2113649062675032', '8170774005457839761', 'host=vm&label=label-permits&pid=29100&program=holdfast&started=1798289062655', '1'),
('4596854889652572675', 'readers', 'held', '2258caeb-3bb2-4673-ac3a-588822603e09:5900094888080015221', '8000009000000002', '1798289061660519', '2113649061660519', '2838427568063296289', 'host=vm&label=label-readers&pid=28944&program=holdfast&started=1798289061635', '0'),
('5600253297631495375', 'read-queue', 'held', '837eef84-0409-4d93-8386-d1864e9de27b:3143651176348814836', '8000000000000001', '1798289061962790', '2113649061962790', '8089457111497668486', 'host=vm&label=label-read-queue&pid=29003&program=holdfast&started=1798289061945', '0'),
('6448198879031207338', 'readers', 'held', '9f420923-40bc-4525-8e19-a8104f080958:2401881088850524555', '8000009000000001', '1798289061567931', '2113649061567931', '640466072031240241', 'host=vm&label=label-readers&pid=28917&program=holdfast&started=1798289061555', '0'),
('6801176041287250623', 'permits', 'held', 'fed25b93-2dcd-4e80-8546-c9a3f2c6bcd1:9208135806140883216', '8000010000000002', '1798289062807504', '2113649062807504', '8828235920209608268', 'host=vm&label=label-permits&pid=29120&program=holdfast&started=1798289062780', '2'),
('8675370883008189764', 'readers', 'revoked', '480e3c92-f521-4957-b368-2d9516f9cab0:7445302566296768406', '8000009000000003', '1798289061740436', '2113649061740436', '6578586926347064019', 'host=vm&label=label-readers&pid=28973&program=holdfast&started=1798289061725', '0'),
('8971427671564807515', 'permits', 'revoked', '0bfc64b8-3cfd-4056-a7ae-da7c7404cb70:6491773511393854558', '8000010000000003', '1798289062902554', '2113649062902554', '3502809128382036815', 'host=vm&label=label-permits&pid=29139&program=holdfast&started=1798289062880', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('failed-run', '1798289064162390', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":29286,"period_ns":86400000000000,"outcome":"failed","took_ns":43077191}', '1798289064207685', '1798980264207171', '1769980543506640005'),
('holdfast:waits:a747182b', '1798289068565292', '{"kind":"waits","waits":[{"id":"672b251c-a102-1","client":"672b251c","host":"vm","pid":29432,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798289065553,"written_ms":1798289069568,"holds":["a3779addcff3bf6e"],"seen":"0488c12f4f52fbc3"}]}', '1798289069571048', '1798289129570447', '7230590659714245077'),
('holdfast:waits:b5c775d0', '1798289068634863', '{"kind":"waits","waits":[{"id":"f7593a44-6460-1","client":"f7593a44","host":"vm","pid":29449,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798289065627,"written_ms":1798289068656,"holds":["10428f699cc48a22"],"seen":"0488c12f4f52fbc3"}]}', '1798289068662433', '1798289128661990', '5074742009194015787'),
('latch', '1798289064569880', '{"kind":"latch","count":2,"round":783344253314194,"updates":"AALIcov0pJIAGHrfS8VEJw=="}', '1798289064689849', '9223372036854775807', '1138607161351220999'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":28838}', '1798289061146679', '1798292661146206', '4451645967109225573'),
('running-run', '1798289064461395', '{"kind":"once","token":8000013000000001,"host":"vm","pid":29318,"period_ns":86400000000000}', '1798289064463004', '1798980264462628', '8982089830304928727'),
('succeeded-run', '1798289063919687', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":29252,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":34067868}', '1798289063968789', '1830516263968212', '2788468851699427447');
