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
('adopted', 'held', 'd67977ff-3a43-4f73-94a7-04abad12227a:4196094265559066351', '8000019000000001', '1798494107474010', '2113854107493825', '0', '6691501440133687920', 'detached=true&host=vm&label=deploy&pid=12261&program=holdfast&started=1798494107360&notes=1', '0', '0'),
('detached', 'held', '844c8b06-1d8c-4fcf-8ba3-5ce089c6a125:7642285771749438815', '8000018000000001', '1798494106915729', '2113854106937392', '0', '2251227403678896764', 'detached=true&host=vm&label=deploy&pid=12123&program=holdfast&started=1798494106800&notes=1', '0', '0'),
('failed-run', 'free', '9b95aa4e-0b8b-44b5-991e-7029d1ae000d:3208810622633916484', '8000012000000001', '1798494097905320', '1798494098043540', '0', '9203927008438177038', 'host=vm&label=false&pid=10408&program=holdfast&started=1798494097815&notes=1', '0', '0'),
('failed-tick', 'free', '3d83c736-2ede-4fd2-aac7-e5b358cc1e47:3597353373495704532', '8000015000000003', '1798494102982836', '1798494103139021', '0', '2933922261409613800', 'host=vm&label=false&pid=11274&program=holdfast&started=1798494102761&notes=1', '0', '0'),
('held', 'held', 'd7da091d-ecd6-42ce-b611-8abacbda422f:1333255754262755321', '8000003000000001', '1798494075885202', '2113854075885202', '0', '7713344478212318255', 'host=vm&label=label-held&pid=5495&program=holdfast&started=1798494075757&notes=1', '0', '0'),
('jobs/100%', 'held', '85384ec3-ea62-4452-8e6d-9aeea6128273:8309241482293995624', '8000005000000001', '1798494076980817', '2113854076980817', '0', '3916617719204060302', 'host=vm&label=label-jobs%2F100%25&pid=5770&program=holdfast&started=1798494076771&notes=1', '0', '0'),
('leader', 'held', '158124ce-fb36-4fa7-8b21-9e9bda87327c:893454874527024613', '8000007000000001', '1798494083174096', '2113854083174096', '0', '6114971061277934234', 'host=vm&label=cat&pid=7374&program=holdfast&started=1798494082965&notes=1', '0', '0'),
('left', 'held', '6e0a2dc5-a525-4013-a343-f03362e970ea:4971449111328387217', '8000000000000001', '1798494108017918', '2113854108017918', '1798494108489048', '1312882370893068261', 'host=vm&label=sh&pid=12401&program=holdfast&started=1798494107955&notes=1', '0', '0'),
('mutex-queue', 'held', 'fef0c7a7-773a-4a6b-9550-541e446640cc:6627250035438605109', '8000000000000001', '1798494078194782', '2113854078194782', '1798494078698411', '8894124636548239811', 'host=vm&label=label-mutex-queue&pid=6097&program=holdfast&started=1798494077997&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1798494093108439', '2113854093167380', '0', '8656778342910009344', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1798494090601508', '2113854091400988', '0', '3688485761587937204', '', '8000010000000001', '4'),
('plain-queue', 'held', '6e74fc56-1096-4503-a73b-8b3f7fc0f4c3:1535214646034845714', '8000000000000001', '1798494080166456', '2113854080166456', '1798494080750719', '5524266606017100257', 'host=vm&label=label-plain-queue&pid=6631&program=holdfast&started=1798494080036&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1798494086721116', '2113854086727587', '1798494087493372', '6334570436283050261', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1798494084763637', '2113854085458139', '0', '9145708933170105236', '', '8000009000000001', '0'),
('released', 'free', 'cf625cdd-73d4-49d6-b8fc-a97a500ff110:5357260983292885356', '8000001000000001', '1798494074662001', '1798494074717328', '0', '1141018162531278107', 'host=vm&label=true&pid=5173&program=holdfast&started=1798494074589&notes=1', '0', '0'),
('resting', 'resting', '436392a4-30d6-46fd-aa6e-6ce33d757152:671123297989473792', '8000002000000001', '1798494075288972', '2113854075352687', '0', '1226000218508860873', 'host=vm&label=nightly&pid=5325&program=holdfast&started=1798494075188&notes=1', '0', '0'),
('retried-run', 'free', 'ccdf7f67-af22-4b87-8e47-5e65b40dd714:7447844381644265657', '8000017000000002', '1798494106015285', '1798494106068135', '0', '8484049606138137860', 'host=vm&label=true&pid=11920&program=holdfast&started=1798494105914&notes=1', '0', '0'),
('revoked', 'revoked', 'd55f8cc4-7f0e-42ea-862f-bae6a41b3303:7213269807217358050', '8000006000000001', '1798494077261799', '2113854077261799', '0', '8502294714961649539', 'host=vm&label=label-revoked&pid=5886&program=holdfast&started=1798494077133&notes=1', '0', '0'),
('right', 'held', '819d78a5-ece7-4b8f-9963-c98a74a4bd96:6704134759589772123', '8000000000000001', '1798494108171822', '2113854108171822', '1798494108483297', '8467802177844905731', 'host=vm&label=sh&pid=12432&program=holdfast&started=1798494108075&notes=1', '0', '0'),
('running-run', 'held', 'e2e86dae-9f4c-41c7-8d95-2f08f5823ed0:5192508673279776214', '8000013000000001', '1798494098811517', '2113854098811517', '0', '2780788440782961771', 'host=vm&label=label-running-run&pid=10546&program=holdfast&started=1798494098534&notes=1', '0', '0'),
('running-tick', 'held', '6d34f14a-408c-44df-8b16-c2addf8e797d:8964124724326162136', '8000016000000003', '1798494104689405', '2113854104689405', '0', '1748126493969952350', 'host=vm&label=cat&pid=11649&program=holdfast&started=1798494104400&notes=1', '0', '0'),
('succeeded-run', 'free', 'ea193ca5-c8ca-4570-a827-da4f2231eb6a:8591535924155837591', '8000011000000001', '1798494097280183', '1798494097406723', '0', '4227889301072808060', 'host=vm&label=true&pid=10275&program=holdfast&started=1798494097192&notes=1', '0', '0'),
('succeeded-tick', 'free', '1dcf3152-acd7-463e-87a8-df2ecb2ab2da:1358251012524256877', '8000014000000003', '1798494101191210', '1798494101341639', '0', '6345984983726766074', 'host=vm&label=true&pid=10961&program=holdfast&started=1798494100936&notes=1', '0', '0'),
('writer', 'held', '07b493c7-c89e-4840-a0f9-3b7d6d334fea:7444326753235126876', '8000008000000001', '1798494083956661', '2113854083956661', '0', '6066968427543875402', 'kind=write&host=vm&label=label-writer&pid=7589&program=holdfast&started=1798494083752&notes=1', '0', '0'),
('{user:42}:café', 'held', '03f94ae3-4387-4f4c-95ff-2470c27d473e:1229606725416821177', '8000004000000001', '1798494076365447', '2113854076365447', '0', '3499405013180372379', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=5641&program=holdfast&started=1798494076225&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1798494104234219');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1448269231210407113', 'permit-queue', '7', '51a1a21d-585b-4467-aa64-57e2e9e78005:6506698627696882718', '1798494119563353', 'permit', '0', '1798494096699512', 'host=vm&label=label-permit-queue&pid=10097&program=holdfast&started=1798494096503&notes=1', '1', '3'),
('2443229508102589433', 'permit-queue', '6', '890322b3-d65c-4d97-a512-155dab90589f:8853950155954792881', '1798494118801499', 'permit', '0', '1798494094064590', 'host=vm&label=label-permit-queue&pid=9722&program=holdfast&started=1798494093719&notes=1', '3', '3'),
('3091936950985290882', 'mutex-queue', '2', 'abd7448d-a7ac-49a8-864b-1f6cb31044f0:7048206194914801340', '1798494119407807', 'mutex', '0', '1798494079611550', 'host=vm&label=label-mutex-queue&pid=6470&program=holdfast&started=1798494079356&notes=1', '0', '0'),
('3192290424999503401', 'read-queue', '5', 'ddc91f17-531d-4d62-8fb8-f0091a7619dd:2983620107142355853', '1798494119004007', 'read', '1', '1798494089135079', 'host=vm&label=label-read-queue&pid=8853&program=holdfast&started=1798494088967&notes=1', '0', '0'),
('4598391818244293975', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '8', '5bd8b3e9-28b0-49fc-a989-cf17782e1a81:7594575047890722878', '1798494123554056', 'mutex', '0', '1798494108523068', 'host=vm&label=true&pid=12481&program=holdfast&started=1798494108245&notes=1', '0', '0'),
('5348969260785424066', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'bd3be0f3-bad4-4588-a2e4-958c9e0bba66:6739838870624864995', '1798494123910543', 'mutex', '0', '1798494080811791', 'host=vm&label=label-plain-queue&pid=6750&program=holdfast&started=1798494080552&notes=1', '0', '0'),
('6467465287552873993', 'mutex-queue', '1', 'fc250148-1d01-47ba-a730-8c3f3eb47e29:6059822132303705282', '1798494119639842', 'mutex', '0', '1798494078732082', 'host=vm&label=label-mutex-queue&pid=6272&program=holdfast&started=1798494078584&notes=1', '0', '0'),
('7488828745207151354', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', 'd4fdc5a2-e393-481b-b4d7-90f0b6465c00:1080483652907355624', '1798494123543301', 'mutex', '0', '1798494108533961', 'host=vm&label=true&pid=12429&program=holdfast&started=1798494108239&notes=1', '0', '0'),
('7982493749097396822', 'read-queue', '4', 'd5c7e07b-25c3-48be-8d18-46bb26bc42ab:4893032811670922022', '1798494119298817', 'write', '0', '1798494087541499', 'host=vm&label=label-read-queue&pid=8477&program=holdfast&started=1798494087245&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1769806663559132458', 'readers', 'held', 'b4ec9f01-b9ae-4e4b-9ff3-b7ed5d2b2ccd:6373089066878435576', '8000009000000002', '1798494085122754', '2113854085122754', '6833604352380904228', 'host=vm&label=label-readers&pid=7902&program=holdfast&started=1798494084936&notes=1', '0'),
('1816048603425531412', 'read-queue', 'held', '2318ca8f-626d-4bfd-b5a2-eb937cc9a11b:4711701511013598494', '8000000000000001', '1798494086722250', '2113854086722250', '912343894965890420', 'host=vm&label=label-read-queue&pid=8291&program=holdfast&started=1798494086556&notes=1', '0'),
('2162463050442815836', 'readers', 'revoked', '9ebc5279-38c4-49f0-80eb-5e9b32015b00:6064143755282396320', '8000009000000003', '1798494085438583', '2113854085438583', '1210802778123923180', 'host=vm&label=label-readers&pid=7963&program=holdfast&started=1798494085235&notes=1', '0'),
('4000073675033736427', 'permit-queue', 'held', '9860cce4-7c1d-49aa-8db9-672a9a440168:7213591488099280633', '8000000000000001', '1798494093167380', '2113854093167380', '8656778342910009344', 'host=vm&label=label-permit-queue&pid=9547&program=holdfast&started=1798494092867&notes=1', '1'),
('453369090100541369', 'permits', 'held', '0d569856-5bc2-4ff1-8973-4ed5ea654428:2583452080089336381', '8000010000000001', '1798494090611229', '2113854090611229', '4198163789421210794', 'host=vm&label=label-permits&pid=9168&program=holdfast&started=1798494090466&notes=1', '1'),
('7943428152481139216', 'permits', 'held', 'bf1f534d-c303-45d7-88bd-34b19eb29c26:3502619858256658521', '8000010000000002', '1798494090945902', '2113854090945902', '7124519023071378501', 'host=vm&label=label-permits&pid=9212&program=holdfast&started=1798494090680&notes=1', '2'),
('8146092885606536374', 'permits', 'revoked', 'fbc55284-4c85-4f3e-b9b9-7de18f607ebb:3739165909713457370', '8000010000000003', '1798494091400988', '2113854091400988', '5867057507936416449', 'host=vm&label=label-permits&pid=9267&program=holdfast&started=1798494091081&notes=1', '1'),
('9082670886672425104', 'readers', 'held', 'dfcff7ac-9282-4a6f-9979-16262508bafd:4551084259871553680', '8000009000000001', '1798494084823012', '2113854084823012', '522300930747546442', 'host=vm&label=label-readers&pid=7814&program=holdfast&started=1798494084534&notes=1', '0');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('failed-run', '1798494097949337', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":10408,"period_ns":86400000000000,"outcome":"failed","took_ns":22873568,"started":"2026-12-28T21:41:37.949Z","ran_ns":22822282}', '1798494098020806', '1799185298020387', '2754485959320288601'),
('failed-tick', '1798494102084240', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":11274,"period_ns":31536000000000000,"outcome":"failed","took_ns":26590520,"schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":367678220,"started":"2026-12-28T21:41:43.051Z","ran_ns":26545716,"success":"2026-12-28T21:41:42.11Z","earlier":[{"token":8000015000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:42.588Z","ran_ns":20843961,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:42.084Z","ran_ns":26123183,"outcome":"succeeded","text":"exit code 0"}]}', '1798494103108436', '1837806103107996', '6564399003794653195'),
('holdfast:waits:6e0a2dc5', '1798494111634092', '{"kind":"waits","waits":[{"id":"d4fdc5a2-e393-1","client":"d4fdc5a2","host":"vm","pid":12429,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798494108458,"written_ms":1798494111806,"holds":["bd6a11456f62bd8b"],"seen":"51b3fda486179be5"}]}', '1798494111846074', '1798494171845521', '7696122111256626439'),
('holdfast:waits:819d78a5', '1798494111600761', '{"kind":"waits","waits":[{"id":"5bd8b3e9-28b0-1","client":"5bd8b3e9","host":"vm","pid":12481,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798494108466,"written_ms":1798494111880,"holds":["03ffdba8eb26fd0f"],"seen":"51b3fda486179be5"}]}', '1798494111887983', '1798494171887205', '9023710300598635555'),
('latch', '1798494099096135', '{"kind":"latch","count":2,"round":4051937200482085,"updates":"AA5lNyV8pyUADobctjrdDQ=="}', '1798494099408936', '9223372036854775807', '4369805359776945669'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":7374}', '1798494113274824', '1798497713274275', '1001637980263717857'),
('opened-latch', '1798494099681331', '{"kind":"latch","round":1301271846545037,"updates":"AASff/YrZo0AAMEn1VGpXA=="}', '1798494099804688', '1798497699799410', '6619343366492046339'),
('retried-run', '1798494105765808', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":11920,"period_ns":86400000000000,"outcome":"succeeded","took_ns":24030868,"retries":1,"delay_ns":227337509,"started":"2026-12-28T21:41:46.017Z","ran_ns":23973110,"earlier":[{"token":8000017000000001,"host":"vm","started":"2026-12-28T21:41:45.765Z","ran_ns":27631784,"outcome":"failed","text":"exit code 1"}]}', '1798494106044770', '1799185306044433', '7705305824917435621'),
('running-run', '1798494098822146', '{"kind":"once","token":8000013000000001,"host":"vm","pid":10546,"period_ns":86400000000000,"started":"2026-12-28T21:41:38.822Z"}', '1798494098825788', '1799185298825286', '2218931943074922961'),
('running-tick', '1798494103886859', '{"kind":"once","token":8000016000000003,"host":"vm","pid":11649,"period_ns":31536000000000000,"schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":440763803,"started":"2026-12-28T21:41:44.726Z","success":"2026-12-28T21:41:43.902Z","earlier":[{"token":8000016000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:44.262Z","ran_ns":19615726,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:43.886Z","ran_ns":16616490,"outcome":"succeeded","text":"exit code 0"}]}', '1798494104730879', '1837806104730462', '5686456172937069871'),
('succeeded-run', '1798494097358411', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":10275,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":20969416,"started":"2026-12-28T21:41:37.358Z","ran_ns":20925233}', '1798494097400530', '1830721297398748', '5630386699293777793'),
('succeeded-tick', '1798494100310271', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":10961,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":26684176,"schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":396869300,"started":"2026-12-28T21:41:41.197Z","ran_ns":26633120,"success":"2026-12-28T21:41:40.329Z","earlier":[{"token":8000014000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:40.77Z","ran_ns":25428350,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:40.31Z","ran_ns":19910760,"outcome":"succeeded","text":"exit code 0"}]}', '1798494101339388', '1837806101310791', '6722354713160870433');
