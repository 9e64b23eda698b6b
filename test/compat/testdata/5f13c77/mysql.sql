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
('adopted', 'held', '1187d951-ef44-4000-8745-d7a785905f2e:3141196190471478904', '8000019000000001', '1798618512819559', '2113978512823541', '0', '668451991113040351', 'detached=true&host=vm&label=deploy&pid=30788&program=holdfast&started=1798618512739&notes=1', '0', '0'),
('detached', 'held', '9b9a8d09-3cfe-4dfa-bb54-b780ba989875:3310253329650884599', '8000018000000001', '1798618512419033', '2113978512420500', '0', '8664622387587193883', 'detached=true&host=vm&label=deploy&pid=30694&program=holdfast&started=1798618512381&notes=1', '0', '0'),
('failed-run', 'free', '8075d3fa-5a57-4498-a000-dda48a810fc0:7473847723522752597', '8000012000000001', '1798618504413780', '1798618504487911', '0', '7474778401394083151', 'host=vm&label=false&pid=29180&program=holdfast&started=1798618504352&notes=1', '0', '0'),
('failed-tick', 'free', '66e2f42b-c736-41d0-bc8c-f1cf249921e9:8231140096831282645', '8000015000000003', '1798618509432170', '1798618509510428', '0', '6636826217502263755', 'host=vm&label=false&pid=29884&program=holdfast&started=1798618509262&notes=1', '0', '0'),
('held', 'held', 'fb2648a4-c8e5-4eba-8bd4-460404f15966:1079366414932552007', '8000003000000001', '1798618495136267', '2113978495136267', '0', '4368872204165590373', 'host=vm&label=label-held&pid=26942&program=holdfast&started=1798618494594&notes=1', '0', '0'),
('jobs/100%', 'held', '50b18136-e7dd-4186-b55d-decdad980fe4:5238082036712220872', '8000005000000001', '1798618495968964', '2113978495968964', '0', '2503857540381115448', 'host=vm&label=label-jobs%2F100%25&pid=27132&program=holdfast&started=1798618495896&notes=1', '0', '0'),
('leader', 'held', '3bccdace-24af-414c-80fb-21fe192bbcca:3695198614443912025', '8000007000000001', '1798618499848031', '2113978499848031', '0', '8308725270237570307', 'host=vm&label=cat&pid=28171&program=holdfast&started=1798618499784&notes=1', '0', '0'),
('left', 'held', '4253fe5e-f3a4-444e-947b-2a61999b5fa9:6915223776588839007', '8000000000000001', '1798618513411407', '2113978513411407', '1798618513884944', '3616615680242900126', 'host=vm&label=sh&pid=30891&program=holdfast&started=1798618513353&notes=1', '0', '0'),
('mutex-queue', 'held', '552300aa-f113-47c1-98ac-0ec8bd957de9:91926640253863829', '8000000000000001', '1798618496937964', '2113978496937964', '1798618497304137', '2560792543252318200', 'host=vm&label=label-mutex-queue&pid=27443&program=holdfast&started=1798618496878&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1798618503033144', '2113978503033939', '0', '273445042387415655', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1798618502401037', '2113978502701187', '0', '3753720395292608605', '', '8000010000000001', '4'),
('plain-queue', 'held', '9b37b43d-84b0-4076-aa9d-7af011908e1c:2660596192109971086', '8000000000000001', '1798618498135157', '2113978498135157', '1798618498414105', '8417638528489365196', 'host=vm&label=label-plain-queue&pid=27783&program=holdfast&started=1798618498104&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1798618501146398', '2113978501156430', '1798618501447965', '2432199250246639630', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1798618500402329', '2113978500696160', '0', '8667801154862141102', '', '8000009000000001', '0'),
('released', 'free', '8d2c6835-358a-4676-96a4-a4f5d3941031:5185459140831148622', '8000001000000001', '1798618493592360', '1798618493634064', '0', '8013684076451818689', 'host=vm&label=true&pid=26781&program=holdfast&started=1798618493532&notes=1', '0', '0'),
('resting', 'resting', '1ed6ea99-162d-421e-9ce9-e7a0fdb3cd78:546354864976863482', '8000002000000001', '1798618494136616', '2113978494152433', '0', '2855839253755539136', 'host=vm&label=nightly&pid=26880&program=holdfast&started=1798618494007&notes=1', '0', '0'),
('retried-run', 'free', '46fb15dc-842b-4124-a90e-2c75206ac166:2216377581225468379', '8000017000000002', '1798618511666711', '1798618511832560', '0', '1421162420393125390', 'host=vm&label=true&pid=30491&program=holdfast&started=1798618511600&notes=1', '0', '0'),
('revoked', 'revoked', '04c8cf69-3a28-4292-91cc-8a31cc4154c8:7420831901954454050', '8000006000000001', '1798618496455072', '2113978496455072', '0', '5919439199410801790', 'host=vm&label=label-revoked&pid=27277&program=holdfast&started=1798618496395&notes=1', '0', '0'),
('right', 'held', 'a5bfa1fa-ccbd-4ede-bdcd-5b78d0cc5ccb:7561322055896448812', '8000000000000001', '1798618513549116', '2113978513549116', '1798618513932407', '9096574165550450512', 'host=vm&label=sh&pid=30939&program=holdfast&started=1798618513512&notes=1', '0', '0'),
('running-run', 'held', '008608d2-9176-4ab1-91ea-a091676042ff:9051956901640525473', '8000013000000001', '1798618505537496', '2113978505537496', '0', '5939432493119806309', 'host=vm&label=label-running-run&pid=29249&program=holdfast&started=1798618504725&notes=1', '0', '0'),
('running-tick', 'held', 'dda0b4e3-a9c0-4561-bf4a-4dadb9fcd338:3337060370423811945', '8000016000000003', '1798618510627151', '2113978510627151', '0', '6193001846313986516', 'host=vm&label=cat&pid=30210&program=holdfast&started=1798618510518&notes=1', '0', '0'),
('succeeded-run', 'free', '68b1dc02-876d-42de-b22f-6f361f9a5ff7:3463422014276477188', '8000011000000001', '1798618504027414', '1798618504105916', '0', '5691442433418693775', 'host=vm&label=true&pid=29106&program=holdfast&started=1798618503985&notes=1', '0', '0'),
('succeeded-tick', 'free', 'd25cf6bf-71f6-4f2e-a12e-acd9d5be30e4:1418499517569814803', '8000014000000003', '1798618507355157', '1798618507430170', '0', '297144769054695066', 'host=vm&label=true&pid=29556&program=holdfast&started=1798618507263&notes=1', '0', '0'),
('writer', 'held', 'b2ef8ab9-ffae-4839-8f13-5138a969cf46:4297440734898792118', '8000008000000001', '1798618500160429', '2113978500160429', '0', '7263973137113081105', 'kind=write&host=vm&label=label-writer&pid=28258&program=holdfast&started=1798618500119&notes=1', '0', '0'),
('{user:42}:café', 'held', '55e7b60d-b3cc-4e87-93a1-8f14874ae666:5416754326047446648', '8000004000000001', '1798618495548232', '2113978495548232', '0', '5044421537005653829', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=27042&program=holdfast&started=1798618495515&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1798618493287815');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1078391873522332935', 'mutex-queue', '2', 'd10b2735-689a-46c3-989e-43733b1e2216:4662176301909217811', '1798618524031814', 'mutex', '0', '1798618498025942', 'host=vm&label=label-mutex-queue&pid=27747&program=holdfast&started=1798618497909&notes=1', '0', '0'),
('140838076808581627', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '8', '7b77c73f-8c56-467a-a942-41db33420c74:8246657393522728616', '1798618528922952', 'mutex', '0', '1798618513916957', 'host=vm&label=true&pid=30977&program=holdfast&started=1798618513692&notes=1', '0', '0'),
('3000403943358608284', 'permit-queue', '6', 'c0972f2a-f74e-40eb-a44e-3b07a7066754:3892934038354226477', '1798618524218478', 'permit', '0', '1798618503205995', 'host=vm&label=label-permit-queue&pid=28952&program=holdfast&started=1798618503173&notes=1', '3', '3'),
('360841231225573191', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'ffb96124-20f8-4f45-9a2c-b2583f0b2ebc:5109721354965850237', '1798618529463613', 'mutex', '0', '1798618498430503', 'host=vm&label=label-plain-queue&pid=27868&program=holdfast&started=1798618498381&notes=1', '0', '0'),
('5556975254512603160', 'mutex-queue', '1', 'f3cf80f5-5c28-4dda-be10-5aca48967a1f:2165589607722369369', '1798618524275053', 'mutex', '0', '1798618497347788', 'host=vm&label=label-mutex-queue&pid=27550&program=holdfast&started=1798618497241&notes=1', '0', '0'),
('7209459886736039794', 'read-queue', '5', '8575b71e-77c5-4f83-9052-f6447900a7bf:1401869712943975432', '1798618523877209', 'read', '1', '1798618501886076', 'host=vm&label=label-read-queue&pid=28676&program=holdfast&started=1798618501827&notes=1', '0', '0'),
('7518846666961995272', 'permit-queue', '7', '96ee82ae-f937-468c-bec1-e9223e55e081:3133526032194119616', '1798618523519967', 'permit', '0', '1798618503551403', 'host=vm&label=label-permit-queue&pid=29016&program=holdfast&started=1798618503487&notes=1', '1', '3'),
('8421542118436680758', 'read-queue', '4', 'd8ff79ad-4288-4aa7-a13a-747546fc86df:9218614709609252935', '1798618523431712', 'write', '0', '1798618501465713', 'host=vm&label=label-read-queue&pid=28592&program=holdfast&started=1798618501419&notes=1', '0', '0'),
('8494039556122404373', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '815e7996-fa0a-42fd-acb1-e965d92243be:8608233367983567900', '1798618528987066', 'mutex', '0', '1798618513971953', 'host=vm&label=true&pid=30938&program=holdfast&started=1798618513703&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1533565977441778120', 'permit-queue', 'held', '8b4405b2-973d-4d0a-aaa4-660f9df12122:809703026467428636', '8000000000000001', '1798618503033939', '2113978503033939', '273445042387415655', 'host=vm&label=label-permit-queue&pid=28919&program=holdfast&started=1798618503012&notes=1', '1'),
('2798640446943837537', 'permits', 'held', 'a75ee4fc-307e-4bed-9267-fab9bc543a9d:4048694755782978731', '8000010000000001', '1798618502406327', '2113978502406327', '4589192825617280093', 'host=vm&label=label-permits&pid=28752&program=holdfast&started=1798618502380&notes=1', '1'),
('4510637889957799863', 'readers', 'held', '752070f2-e48a-47bf-9762-c825c0ad02d7:2797550694529777806', '8000009000000001', '1798618500402755', '2113978500402755', '4020076864975824992', 'host=vm&label=label-readers&pid=28318&program=holdfast&started=1798618500371&notes=1', '0'),
('4524897244633637167', 'read-queue', 'held', '9dd4edaf-c1ae-4cb9-8911-01ad3980abbb:3186929245718610504', '8000000000000001', '1798618501149837', '2113978501149837', '3746740172073747002', 'host=vm&label=label-read-queue&pid=28516&program=holdfast&started=1798618501115&notes=1', '0'),
('4666543335447804550', 'permits', 'held', '8946de6d-b77a-4be6-a859-e858d0415a32:1544143747299494634', '8000010000000002', '1798618502623336', '2113978502623336', '7892486766495067078', 'host=vm&label=label-permits&pid=28784&program=holdfast&started=1798618502499&notes=1', '2'),
('5720159557285118807', 'permits', 'revoked', '2a6d258e-fb4d-459b-8e31-418290b36f39:1238965471419560915', '8000010000000003', '1798618502701187', '2113978502701187', '3873602622127292401', 'host=vm&label=label-permits&pid=28837&program=holdfast&started=1798618502683&notes=1', '1'),
('8035406975896609717', 'readers', 'held', 'c81a5e7b-98de-4e15-bf6f-6a36962f58f4:9061138377750834052', '8000009000000002', '1798618500521065', '2113978500521065', '7988808513480945155', 'host=vm&label=label-readers&pid=28358&program=holdfast&started=1798618500491&notes=1', '0'),
('83187070181084156', 'readers', 'revoked', '2f10a66d-a2e9-402f-9b03-75c39f45d168:980868282059612735', '8000009000000003', '1798618500687060', '2113978500687060', '2548304063598853505', 'host=vm&label=label-readers&pid=28396&program=holdfast&started=1798618500629&notes=1', '0');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('failed-run', '1798618504418112', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":29180,"period_ns":86400000000000,"outcome":"failed","took_ns":35975368,"program":"false","started":"2026-12-30T08:15:04.418Z","ran_ns":35931827}', '1798618504469671', '1799309704468153', '1910890120119845615'),
('failed-tick', '1798618508824019', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":29884,"period_ns":31536000000000000,"outcome":"failed","took_ns":34147136,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":327119825,"started":"2026-12-30T08:15:09.464Z","ran_ns":34109385,"success":"2026-12-30T08:15:08.867Z","earlier":[{"token":8000015000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:09.128Z","ran_ns":35041179,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:08.824Z","ran_ns":43716267,"outcome":"succeeded","text":"exit code 0"}]}', '1798618509503459', '1837930509502155', '7441500083049629797'),
('holdfast:waits:4253fe5e', '1798618516927648', '{"kind":"waits","waits":[{"id":"815e7996-fa0a-1","client":"815e7996","host":"vm","pid":30938,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798618513897,"written_ms":1798618517070,"holds":["37ec30557a3cc439"],"seen":"19163bf4d8466cc1"}]}', '1798618517080761', '1798618577080459', '3625427497770642797'),
('holdfast:waits:a5bfa1fa', '1798618516904923', '{"kind":"waits","waits":[{"id":"7b77c73f-8c56-1","client":"7b77c73f","host":"vm","pid":30977,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798618513866,"written_ms":1798618517015,"holds":["c3ff8aca64cdcc72"],"seen":"19163bf4d8466cc1"}]}', '1798618517023701', '1798618577023328', '247701153404368451'),
('latch', '1798618505839587', '{"kind":"latch","count":2,"round":5912952489172476,"updates":"ABUBzIiw3fwAHQxyPy9F3A=="}', '1798618506041549', '9223372036854775807', '7526299396530253809'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":28171}', '1798618499855736', '1798622099855456', '5923602749275276691'),
('opened-latch', '1798618506190273', '{"kind":"latch","round":7843310791585633,"updates":"ABvdcxmYb2EADw4EN0fHMw=="}', '1798618506319487', '1798622106319202', '222829021089251681'),
('retried-run', '1798618511427817', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":30491,"period_ns":86400000000000,"outcome":"succeeded","took_ns":121721928,"program":"true","retries":1,"delay_ns":223193681,"started":"2026-12-30T08:15:11.673Z","ran_ns":108250863,"earlier":[{"token":8000017000000001,"host":"vm","started":"2026-12-30T08:15:11.427Z","ran_ns":41042153,"outcome":"failed","text":"exit code 1"}]}', '1798618511826576', '1799309711826279', '6224210342665468549'),
('running-run', '1798618505592963', '{"kind":"once","token":8000013000000001,"host":"vm","pid":29249,"period_ns":86400000000000,"took_ns":40401834,"program":"cat","started":"2026-12-30T08:15:05.592Z"}', '1798618505662629', '1799309705662254', '3808621930246882631'),
('running-tick', '1798618510153816', '{"kind":"once","token":8000016000000003,"host":"vm","pid":30210,"period_ns":31536000000000000,"took_ns":65304436,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":215261531,"started":"2026-12-30T08:15:10.648Z","success":"2026-12-30T08:15:10.207Z","earlier":[{"token":8000016000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:10.408Z","ran_ns":33616253,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:10.153Z","ran_ns":54814701,"outcome":"succeeded","text":"exit code 0"}]}', '1798618510720165', '1837930510719729', '7894915313986158249'),
('succeeded-run', '1798618504058293', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":29106,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":28775171,"program":"true","started":"2026-12-30T08:15:04.058Z","ran_ns":28748030}', '1798618504092349', '1830845704092091', '5037551874095000957'),
('succeeded-tick', '1798618506809052', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":29556,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":49216613,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":269807160,"started":"2026-12-30T08:15:07.361Z","ran_ns":49179844,"success":"2026-12-30T08:15:06.85Z","earlier":[{"token":8000014000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:07.081Z","ran_ns":39455162,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:06.809Z","ran_ns":41016114,"outcome":"succeeded","text":"exit code 0"}]}', '1798618507417621', '1837930507417284', '2483601267469460129');
