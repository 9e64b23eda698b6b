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
('27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '1799437059220701', '2114797119122574', '0', '0', '', '0', '0'),
('360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '1799437059222934', '2114797119084266', '0', '0', '', '0', '0'),
('59d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '1799437052105759', '2114797110435377', '0', '0', '', '0', '0'),
('8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '1799437045593701', '2114797105502255', '0', '0', '', '0', '0'),
('9953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '1799437045390765', '2114797105330723', '0', '0', '', '0', '0'),
('adopted', 'held', '5dba4b75-1a3d-4947-eb6a-acb1165f7f97:6919273064093974530', '8000021000000001', '1799437058936968', '2114797058938292', '0', '7572213455190858480', 'detached=true&host=vm&label=deploy&pid=25819&program=holdfast&started=1799437058925&notes=1', '0', '0'),
('depot/repaired', 'free', '77630815-f61b-4ef5-e550-2d3335c38fbd:68770203505262593', '8000000000000002', '1799437050308478', '1799437050332239', '0', '4770151674091887541', 'host=vm&label=manual+run&pid=24963&program=holdfast&started=1799437050299&notes=1', '0', '0'),
('depot/requested', 'free', '227b2d82-142d-462a-ecfe-31608f007329:676899366633472001', '8000000000000002', '1799437054531004', '1799437054550002', '0', '4978807384699718976', 'host=vm&label=manual+run&pid=25235&program=holdfast&started=1799437054525&notes=1', '0', '0'),
('depot/waiting', 'held', 'b65e1a09-e189-4cad-e0e6-8671a7ed2b19:6917570403291365377', '8000018000000001', '1799437050435450', '2114797050435450', '1799437052103928', '4775781008079637093', 'host=vm&label=label-depot%2Fwaiting&pid=25027&program=cat&started=1799437050408&notes=1', '0', '0'),
('detached', 'held', 'd3dd8594-6b3b-467e-ebc9-d231c072a7d3:6918418958149222402', '8000020000000001', '1799437058847785', '2114797058849243', '0', '6534366178833236308', 'detached=true&host=vm&label=deploy&pid=25782&program=holdfast&started=1799437058843&notes=1', '0', '0'),
('failed-run', 'free', 'f1b4f1f6-4d1a-4931-e1e6-36a81ff1ae0b:67664686460436481', '8000012000000001', '1799437048020630', '1799437048030016', '0', '989448113253735383', 'host=vm&label=false&pid=24341&program=false&started=1799437048015&notes=1', '0', '0'),
('failed-tick', 'free', 'aa8610ba-7283-4f91-e591-bd73711206aa:6918437775113977857', '8000015000000003', '1799437048550804', '1799437048559456', '0', '6898362560566298964', 'host=vm&label=false&pid=24558&program=false&started=1799437048545&notes=1', '0', '0'),
('held', 'held', '9c119638-1298-48c9-e4d2-ae3f4e11cbf9:6917636150718889985', '8000003000000001', '1799437045011873', '2114797045011873', '0', '2320579364364690258', 'host=vm&label=label-held&pid=22923&program=cat&started=1799437045007&notes=1', '0', '0'),
('jobs/100%', 'held', '930f4aef-e4fc-4ad8-e51b-6db2dd935c08:6918202950107004929', '8000005000000001', '1799437045143947', '2114797045143947', '0', '2516792112858994775', 'host=vm&label=label-jobs%2F100%25&pid=22994&program=cat&started=1799437045140&notes=1', '0', '0'),
('leader', 'held', 'c3431ed2-9d06-44b2-ef2b-8f62aba08219:6918158396925411329', '8000007000000001', '1799437046938833', '2114797046938833', '0', '5577052081336367005', 'host=vm&label=cat&pid=23692&program=cat&started=1799437046925&notes=1', '0', '0'),
('left', 'held', '1224abfa-6869-46c4-e455-a94e3c731a62:6919582482044026881', '8000000000000001', '1799437059084657', '2114797059084657', '1799437059219988', '121112018328589200', 'host=vm&label=sh&pid=25880&program=sh&started=1799437059078&notes=1', '0', '0'),
('mutex-queue', 'held', '395ac81b-34b0-4bfb-e14c-44d7dae87219:6917599534317043713', '8000000000000001', '1799437045325613', '2114797045325613', '1799437045388949', '2987966900700792095', 'host=vm&label=label-mutex-queue&pid=23092&program=cat&started=1799437045321&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1799437047721237', '2114797047722055', '0', '8473033282913779115', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1799437047562450', '2114797047626430', '0', '8334264913482431375', '', '8000010000000001', '4'),
('plain-queue', 'held', '2f99d622-a772-4413-ea5f-7b7d4ff30441:6919336293121916929', '8000000000000001', '1799437045503184', '2114797045503184', '1799437045587338', '7386052835448800713', 'host=vm&label=label-plain-queue&pid=23156&program=cat&started=1799437045496&notes=1', '0', '0'),
('private-agent', 'held', '1d517991-0f64-8663-e335-87da049c2aaf:6918422990221737985', '8000019000000001', '1799437056539731', '2114797056539731', '0', '8465655515610700627', 'host=vm&label=&pid=4242&program=caller&started=1799437056533&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1799437047392358', '2114797047393233', '1799437047450970', '8312602304622085880', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1799437047164693', '2114797047282694', '0', '2672092177057034055', '', '8000009000000001', '0'),
('released', 'free', '7cea3281-12a9-4170-e318-9546e5368844:67645901020069889', '8000001000000001', '1799437044852468', '1799437044862542', '0', '798397351674126893', 'host=vm&label=true&pid=22805&program=true&started=1799437044848&notes=1', '0', '0'),
('resting', 'resting', '7b352d85-da11-4a82-e1f8-9c50b62404b4:6917671572850343937', '8000002000000001', '1799437044924878', '2114797044926267', '0', '4546515113025571599', 'host=vm&label=nightly&pid=22851&program=true&started=1799437044918&notes=1', '0', '0'),
('retried-run', 'free', 'b45b2a2d-ed50-435a-ef8e-61f919dd0ece:69580766751752193', '8000017000000002', '1799437048823195', '1799437048831294', '0', '4580471869979013662', 'host=vm&label=true&pid=24696&program=true&started=1799437048817&notes=1', '0', '0'),
('revoked', 'revoked', 'fa0712e5-86eb-4aa3-efff-ad3f0e980f44:6918008541251895297', '8000006000000001', '1799437045220057', '2114797045220057', '0', '6179586912659931140', 'host=vm&label=label-revoked&pid=23038&program=cat&started=1799437045214&notes=1', '0', '0'),
('right', 'held', '2da65ab7-a4f7-4b40-e177-5a27af990968:6919463980424495105', '8000000000000001', '1799437059122877', '2114797059122877', '1799437059216177', '3426736005136763483', 'host=vm&label=sh&pid=25916&program=sh&started=1799437059116&notes=1', '0', '0'),
('running-run', 'held', '6fc35fd6-5f30-409c-ed1b-0ffc62c82913:6919739878664044545', '8000013000000001', '1799437048080473', '2114797048080473', '0', '8398872254586479729', 'host=vm&label=label-running-run&pid=24375&program=cat&started=1799437048075&notes=1', '0', '0'),
('running-tick', 'held', '3fc7882f-882f-42c2-ec34-4cf9f8458804:6918903664765566977', '8000016000000003', '1799437048710260', '2114797048710260', '0', '1356807349974065000', 'host=vm&label=cat&pid=24636&program=cat&started=1799437048704&notes=1', '0', '0'),
('shared-agent', 'held', '956a03f6-dd34-8cfe-efa7-50f2649e337e:6919341139252215809', '8000000000000001', '1799437056572572', '2114797056572572', '0', '8316940043346630900', 'host=vm&label=&pid=25588&program=agent+agent&started=1799437056568&notes=1', '0', '0'),
('shop/overlapping', 'free', '790d9152-c615-4036-ebd8-8d2ecb79900c:69121101735657473', '8000000000000001', '1799437050061421', '1799437050088221', '0', '7648190395340104258', 'host=vm&label=&pid=24815&program=holdfast&started=1799437049403&notes=1', '0', '0'),
('shop/paused', 'free', '4f915e80-f84d-4c31-e4da-05ce27b40021:675947240699723777', '8000000000000002', '1799437049253763', '1799437049268389', '0', '325626705549069036', 'host=vm&label=manual+run&pid=24779&program=holdfast&started=1799437049249&notes=1', '0', '0'),
('succeeded-run', 'free', '522389ec-8815-41fd-ea0c-1397f730bcd6:69140424698101761', '8000011000000001', '1799437047960053', '1799437047968696', '0', '3780169084692324132', 'host=vm&label=true&pid=24308&program=true&started=1799437047955&notes=1', '0', '0'),
('succeeded-tick', 'free', '8b782271-5dcd-44be-ed68-65b22624f432:6918834417407361025', '8000014000000003', '1799437048357480', '1799437048369262', '0', '887753427509491122', 'host=vm&label=true&pid=24484&program=true&started=1799437048350&notes=1', '0', '0'),
('writer', 'held', 'b86236b8-c3c3-4eae-e023-f4db51b430d7:6918549907306446849', '8000008000000001', '1799437047057405', '2114797047057405', '0', '870267293589428776', 'kind=write&host=vm&label=label-writer&pid=23761&program=cat&started=1799437047050&notes=1', '0', '0'),
('{user:42}:café', 'held', '2b21eeac-52b3-4845-ecec-5cc71929f4d3:6919558020458348545', '8000004000000001', '1799437045075527', '2114797045075527', '0', '8324617606899651617', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=22957&program=cat&started=1799437045071&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1799437044797706');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1160248308554623267', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '5c67d406-2fa2-468d-e201-82063688a864:69173578093821953', '1799437070219862', 'mutex', '0', '1799437059219400', 'host=vm&label=true&pid=25913&program=true&started=1799437059196&notes=1', '0', '0'),
('232505386308888206', 'permit-queue', '6', '1b13c724-0e49-4979-e3a3-682dddd2ce45:6917751965641342977', '1799437067787775', 'permit', '0', '1799437047790435', 'host=vm&label=label-permit-queue&pid=24230&program=cat&started=1799437047785&notes=1', '3', '3'),
('2634670382975623185', 'read-queue', '5', 'e14080d6-74db-4e2c-e2a0-6ac79f66e144:6918765286350913537', '1799437067509257', 'read', '1', '1799437047513280', 'host=vm&label=label-read-queue&pid=24035&program=cat&started=1799437047505&notes=1', '0', '0'),
('4257146658485152928', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'dd583322-9905-4d3d-e81c-78700084e636:6919764505019809793', '1799437072611354', 'mutex', '0', '1799437045591370', 'host=vm&label=label-plain-queue&pid=23195&program=cat&started=1799437045577&notes=1', '0', '0'),
('4528124123600741135', 'permit-queue', '7', 'cc7e7a14-2f5a-4aec-e6f6-1806177fe1f5:6919730233632358401', '1799437066887039', 'permit', '0', '1799437047890838', 'host=vm&label=label-permit-queue&pid=24267&program=cat&started=1799437047884&notes=1', '1', '3'),
('6541499551968818091', 'mutex-queue', '1', '6e9aaa27-a4ac-4e5b-ec91-dbf028fd5188:6919017178424410113', '1799437067386962', 'mutex', '0', '1799437045389707', 'host=vm&label=label-mutex-queue&pid=23117&program=cat&started=1799437045381&notes=1', '0', '0'),
('7274560433304259886', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', 'c58cac37-fe08-4eb5-e424-4491d6ec708b:69372195716988929', '1799437070222192', 'mutex', '0', '1799437059221976', 'host=vm&label=true&pid=25938&program=true&started=1799437059204&notes=1', '0', '0'),
('7769090397110270434', 'read-queue', '4', '4efd550f-e934-4168-ee5e-dbedb6994455:6917782711591501825', '1799437067447913', 'write', '0', '1799437047452902', 'host=vm&label=label-read-queue&pid=24013&program=cat&started=1799437047445&notes=1', '0', '0'),
('8852689903931946685', 'mutex-queue', '2', 'ced761f4-9775-46e2-eeb6-2eee9a1f4226:69210072564105217', '1799437067462743', 'mutex', '0', '1799437045464292', 'host=vm&label=label-mutex-queue&pid=23140&program=cat&started=1799437045459&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1735014426154903121', 'readers', 'held', '5fa5248f-aef0-4277-eede-852aeb1c7a45:6917566886763823105', '8000009000000002', '1799437047231874', '2114797047231874', '7512186321199560383', 'host=vm&label=label-readers&pid=23866&program=cat&started=1799437047215&notes=1', '0'),
('2363201666664105039', 'read-queue', 'held', '96a76f84-aa29-4ad6-e1c3-ac4940922c95:6919350942959665153', '8000000000000001', '1799437047392732', '2114797047392732', '935347254304770421', 'host=vm&label=label-read-queue&pid=23987&program=cat&started=1799437047385&notes=1', '0'),
('2652778374192776268', 'readers', 'revoked', 'c027fa3b-fc72-4874-eb2f-7a219b0b2a72:6918573093325635585', '8000009000000003', '1799437047281990', '2114797047281990', '5835129061690587777', 'host=vm&label=label-readers&pid=23916&program=cat&started=1799437047271&notes=1', '0'),
('3308380320113894145', 'permits', 'held', '22d5c8c6-a676-4eb3-ef02-059ea17cfe77:6918299117048299521', '8000010000000001', '1799437047563081', '2114797047563081', '1659236840217306818', 'host=vm&label=label-permits&pid=24070&program=cat&started=1799437047558&notes=1', '1'),
('712179614431588717', 'permits', 'revoked', 'be1161bd-58b2-451e-e273-4c81c69c1f66:6917775372509511681', '8000010000000003', '1799437047626430', '2114797047626430', '1568361676976967990', 'host=vm&label=label-permits&pid=24113&program=cat&started=1799437047619&notes=1', '1'),
('7480682451013657819', 'readers', 'held', '0a463f29-48b8-4aa9-ea7f-54de5d3b0329:6918260527828303873', '8000009000000001', '1799437047165363', '2114797047165363', '2751074021366344297', 'host=vm&label=label-readers&pid=23839&program=cat&started=1799437047152&notes=1', '0'),
('8613429404918190805', 'permits', 'held', '37ee8ab8-84ff-4769-ec9c-04b122273592:6917744528477650945', '8000010000000002', '1799437047592931', '2114797047592931', '8938318635869643302', 'host=vm&label=label-permits&pid=24087&program=cat&started=1799437047585&notes=1', '2'),
('89504358336435590', 'permit-queue', 'held', 'd1142f8f-6bc5-4272-e0a8-3a4af42d6d1a:6918552743557726209', '8000000000000001', '1799437047722055', '2114797047722055', '8473033282913779115', 'host=vm&label=label-permit-queue&pid=24172&program=cat&started=1799437047713&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('depot/repaired', '1799437050330153', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":24963,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":21000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":90408531,"started":"2027-01-08T19:37:30.309Z","ran_ns":13078184,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-08T19:37:30.212Z","ran_ns":11945720,"outcome":"failed","text":"exit code 1"}]}', '1799437050331101', '1838749050330837', '7249237006199332385'),
('depot/waiting', '1799437050181826', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":24877,"period_ns":31536000000000000,"outcome":"failed","took_ns":7839540,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-08T19:37:30.173Z","ran_ns":7807831}', '1799437050182373', '1838749050182040', '6808144235913586475'),
('failed-run', '1799437048028910', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":24341,"period_ns":86400000000000,"outcome":"failed","took_ns":6889659,"program":"false","started":"2027-01-08T19:37:28.021Z","ran_ns":6842030}', '1799437048029463', '1800128248029112', '7359738015660655451'),
('failed-tick', '1799437048558202', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":24558,"period_ns":31536000000000000,"outcome":"failed","took_ns":6077486,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":29231745,"started":"2027-01-08T19:37:28.551Z","ran_ns":6013326,"success":"2027-01-08T19:37:28.489Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-08T19:37:28.521Z","ran_ns":6348815,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-08T19:37:28.483Z","ran_ns":6507072,"outcome":"succeeded","text":"exit code 0"}]}', '1799437048558752', '1838749048558470', '8858288768693659287'),
('holdfast:group:depot', '1799437050488972', '{"kind":"group","group":{"replicas":[{"id":"AH3DLQ4S6I7r","host":"vm","pid":25053,"version":"(devel)","started":"2027-01-08T19:37:30.479Z","seen":"2027-01-08T19:37:34.6Z","crontab":"5df4b255ff2f7d12","jobs":3}],"crontabs":[{"digest":"5df4b255ff2f7d12","loaded":"2027-01-08T19:37:34.595Z"},{"digest":"aa41bfe22ab0b32e","loaded":"2027-01-08T19:37:30.488Z","dropped":"2027-01-08T19:37:34.595Z"}],"changes":1799437050488001}}', '1799437054601491', '1807213054601230', '2999296013114669'),
('holdfast:group:mill', '1799437055643282', '{"kind":"group","group":{"replicas":[{"id":"AH3DLQUORTJr","host":"vm","pid":25334,"version":"(devel)","started":"2027-01-08T19:37:35.631Z","seen":"2027-01-08T19:37:36.066Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-08T19:37:35.996Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-08T19:37:35.92Z","dropped":"2027-01-08T19:37:35.996Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-08T19:37:35.9Z","dropped":"2027-01-08T19:37:35.92Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-08T19:37:35.643Z","dropped":"2027-01-08T19:37:35.9Z"}],"changes":1799437055643005}}', '1799437056066727', '1807213056066388', '6333506999292956299'),
('holdfast:group:shop', '1799437048917050', '{"kind":"group","group":{"replicas":[{"id":"AH3DLQOMZZ5r","host":"vm","pid":24815,"version":"(devel)","started":"2027-01-08T19:37:29.401Z","seen":"2027-01-08T19:37:30.099Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-08T19:37:29.409Z","stopped":"2027-01-08T19:37:30.099Z"},{"digest":"d280c04946e02133","loaded":"2027-01-08T19:37:28.917Z","stopped":"2027-01-08T19:37:29.146Z"}],"changes":1799437048917002}}', '1799437050100028', '1807213050099852', '4992183063448572117'),
('holdfast:inbox:depot', '1799437050774503', '{"kind":"inbox","notices":[{"job":"depot/requested","id":"TJY46SJJAGRGHEYH"},{"job":"depot/requested","id":"UKY4YSPJWESMXMPA"}]}', '1799437052599624', '1799437652599470', '675866606147497817'),
('holdfast:job:depot/removed', '1799437050498014', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-08T19:37:30.497Z","since":"2027-01-08T19:37:30.497Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"aa41bfe22ab0b32e","file":"/dev/fd/3","line":12},"crontabs":["aa41bfe22ab0b32e"],"removed":"2027-01-08T19:37:34.617Z"}}', '1799437054618025', '1822168800000787', '4045563557415898485'),
('holdfast:job:depot/repaired', '1799437050319638', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-08T19:37:34.598Z","since":"2027-01-08T19:37:30.495Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:30.318Z","ran_ns":4700905,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-08T19:37:30.322700905Z","group":"depot","origin":{"crontab":"5df4b255ff2f7d12","file":"/dev/fd/3","line":6},"crontabs":["5df4b255ff2f7d12"]}}', '1799437054598735', '1822168800000491', '1413106713882210401'),
('holdfast:job:depot/requested', '1799437050496956', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-08T19:37:34.599Z","since":"2027-01-08T19:37:30.496Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:34.539Z","ran_ns":9618406,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:32.525Z","ran_ns":1861069,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-08T19:37:32.526861069Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:34.539Z","ran_ns":9618406,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"depot","origin":{"crontab":"5df4b255ff2f7d12","file":"/dev/fd/3","line":9},"crontabs":["5df4b255ff2f7d12"]}}', '1799437054600011', '1822168800000766', '1103449747211181637'),
('holdfast:job:depot/waiting', '1799437050495179', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-08T19:37:34.596Z","since":"2027-01-08T19:37:30.495Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"5df4b255ff2f7d12","file":"/dev/fd/3","line":3},"crontabs":["5df4b255ff2f7d12"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-08T19:37:30.555Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job\'s lock was held by pid 25027 on vm since 19:37:30 (cat label-depot/waiting)"}}}', '1799437055558038', '1822168800000726', '6542222085988245017'),
('holdfast:job:mill/orphaned', '1799437055647562', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-08T19:37:35.922Z","since":"2027-01-08T19:37:35.647Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '1799437055922606', '1822168800000294', '6243872919142750193'),
('holdfast:job:mill/returned', '1799437055648543', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-08T19:37:35.923Z","since":"2027-01-08T19:37:35.982Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-08T19:37:35.891Z","until":"2027-01-08T19:37:35.982Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '1799437055983281', '1822168800001007', '33408384779765967'),
('holdfast:job:shop/overlapping', '1799437049412786', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-08T19:37:29.412Z","since":"2027-01-08T19:37:29.412Z","due":"2027-01-08T19:37:30Z","next":"2027-01-08T19:37:35Z","runs":[{"token":8000000000000001,"tick":"2027-01-08T19:37:30Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-08T19:37:30.086Z","ran_ns":4596459,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-08T19:37:30Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-08T19:37:30.086Z","ran_ns":4596459,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"7871b4ef679b6754","claim":"IFEGW46BXSGR"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '1799437050097126', '1807213050096950', '4790663591681378467'),
('holdfast:job:shop/paused', '1799437048919779', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-08T19:37:28.919Z","since":"2027-01-08T19:37:29.338Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-08T19:37:29.375Z","host":"vm"},{"since":"2027-01-08T19:37:29.304Z","until":"2027-01-08T19:37:29.338Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:29.261Z","ran_ns":4567224,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:29.199Z","ran_ns":2570600,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-08T19:37:29.2015706Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-08T19:37:29.261Z","ran_ns":4567224,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '1799437049375715', '9223372036854775807', '283891271762294903'),
('holdfast:run:depot/requested', '1799437050771675', '{"kind":"requests","requests":[{"id":"TJY46SJJAGRGHEYH","by":"root@vm","state":"failed","replica":"AH3DLQ4S6I7r","host":"vm","pid":25053,"claimed":"2027-01-08T19:37:34.491Z","code":3,"ran_ns":9618406,"text":"exit code 3","output":"disk full"},{"id":"UKY4YSPJWESMXMPA","by":"root@vm","state":"succeeded","replica":"AH3DLQ4S6I7r","host":"vm","pid":25053,"claimed":"2027-01-08T19:37:32.49Z","ran_ns":1861069,"text":"exit code 0"}]}', '1799437054555836', '1799440654555619', '6113869034438663905'),
('holdfast:waits:1224abfa', '1799437062219039', '{"kind":"waits","waits":[{"id":"5c67d406-2fa2-1","client":"5c67d406","host":"vm","pid":25913,"program":"true","label":"true","name":"right","kind":"mutex","since_ms":1799437059214,"written_ms":1799437063222,"holds":["60432db3a75eeb26"],"seen":"20386b27199e1b63"}]}', '1799437063223145', '1799437123222898', '4899290432359546675'),
('holdfast:waits:1d517991:calls', '1799437058535901', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1799437056531}]}', '1799437058536936', '1799437118536551', '339343105952338155'),
('holdfast:waits:2da65ab7', '1799437062223192', '{"kind":"waits","waits":[{"id":"c58cac37-fe08-1","client":"c58cac37","host":"vm","pid":25938,"program":"true","label":"true","name":"left","kind":"mutex","since_ms":1799437059219,"written_ms":1799437062229,"holds":["872b4a118e6d75b8"],"seen":"20386b27199e1b63"}]}', '1799437062230025', '1799437122229759', '6108193199849221175'),
('holdfast:waits:956a03f6:calls', '1799437058571689', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","label":"billing","name":"shared-agent","kind":"mutex","since_ms":1799437056566,"hold":"549800bf3c4fe720"},{"pid":4243,"program":"waiter","label":"export","name":"shared-agent","kind":"mutex","since_ms":1799437056566}]}', '1799437058572552', '1799437118572203', '3934242614462168959'),
('latch', '1799437048116227', '{"kind":"latch","count":2,"round":5986403718607750,"updates":"ABVEmjshM4YAHI+Bp87WVQ=="}', '1799437048147327', '9223372036854775807', '1307225969270895361'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":23692}', '1799437046941334', '1799440646941051', '8696678370844283581'),
('opened-latch', '1799437048178624', '{"kind":"latch","round":7290821479265697,"updates":"ABnm9qhkdaEADU7znsjdvQ=="}', '1799437048201297', '1799440648201090', '8994616876413875177'),
('retried-run', '1799437048829703', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":24696,"period_ns":86400000000000,"outcome":"succeeded","took_ns":5473183,"program":"true","retries":1,"delay_ns":26618960,"started":"2027-01-08T19:37:28.823Z","ran_ns":5442496,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-08T19:37:28.795Z","ran_ns":5876790,"outcome":"failed","text":"exit code 1"}]}', '1799437048830143', '1800128248829877', '4221254543262869557'),
('running-run', '1799437048107883', '{"kind":"once","token":8000013000000001,"host":"vm","pid":24375,"period_ns":86400000000000,"took_ns":26102766,"program":"cat","started":"2027-01-08T19:37:28.081Z"}', '1799437048108665', '1800128248108198', '3149291183711819753'),
('running-tick', '1799437048737603', '{"kind":"once","token":8000016000000003,"host":"vm","pid":24636,"period_ns":31536000000000000,"took_ns":26270301,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":26887449,"started":"2027-01-08T19:37:28.71Z","success":"2027-01-08T19:37:28.658Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-08T19:37:28.682Z","ran_ns":5616412,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-08T19:37:28.652Z","ran_ns":6112882,"outcome":"succeeded","text":"exit code 0"}]}', '1799437048738139', '1838749048737890', '2235821711602112199'),
('shop/overlapping', '1799437050087010', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":24815,"period_ns":5000000000,"outcome":"succeeded","took_ns":24109017,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-08T19:37:30Z","next":"2027-01-08T19:37:35Z","started":"2027-01-08T19:37:30.062Z","ran_ns":24073962}', '1799437050087653', '1807213055087218', '377259414821362675'),
('succeeded-run', '1799437047967469', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":24308,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":6298230,"program":"true","started":"2027-01-08T19:37:27.96Z","ran_ns":6269747}', '1799437047967848', '1831664247967624', '8078154363090924327'),
('succeeded-tick', '1799437048367663', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":24484,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":8483207,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":56804106,"started":"2027-01-08T19:37:28.358Z","ran_ns":8430899,"success":"2027-01-08T19:37:28.269Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-08T19:37:28.299Z","ran_ns":7302363,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-08T19:37:28.262Z","ran_ns":7786321,"outcome":"succeeded","text":"exit code 0"}]}', '1799437048368579', '1838749048368181', '2200093290798007305');
