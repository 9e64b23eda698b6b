CREATE TABLE IF NOT EXISTS "holdfast_locks" (
    name        bytea PRIMARY KEY,
    state       text NOT NULL,
    owner       text NOT NULL,
    token       bigint NOT NULL,
    granted_at  timestamptz NOT NULL,
    expires_at  timestamptz NOT NULL,
    client      text NOT NULL,
    waiters     bigint[],
    shared_from bigint,
    permits     integer
) WITH (fillfactor = 50, vacuum_truncate = false);

CREATE TABLE IF NOT EXISTS "holdfast_locks_meta" (
    id          integer PRIMARY KEY CHECK (id = 1),
    version     integer NOT NULL,
    token_floor bigint NOT NULL,
    swept_at    timestamptz NOT NULL
);

CREATE TABLE IF NOT EXISTS "holdfast_locks_queue" (
    id         bigint PRIMARY KEY,
    name       bytea NOT NULL,
    arrival    bigint GENERATED ALWAYS AS IDENTITY,
    owner      text NOT NULL,
    expires_at timestamptz NOT NULL,
    kind       text NOT NULL,
    shared     boolean NOT NULL,
    arrived_at timestamptz NOT NULL,
    client     text NOT NULL,
    permits    integer NOT NULL DEFAULT 0,
    capacity   integer NOT NULL DEFAULT 0,
    UNIQUE (name, arrival),
    UNIQUE (shared, name, arrival)
) WITH (fillfactor = 50, vacuum_truncate = false);

CREATE TABLE IF NOT EXISTS "holdfast_locks_shared" (
    id         bigint PRIMARY KEY,
    name       bytea NOT NULL,
    state      text NOT NULL,
    owner      text NOT NULL,
    token      bigint NOT NULL,
    granted_at timestamptz NOT NULL,
    expires_at timestamptz NOT NULL,
    client     text NOT NULL,
    permits    integer NOT NULL DEFAULT 0,
    UNIQUE (name, expires_at, id)
) WITH (vacuum_truncate = false);

CREATE TABLE IF NOT EXISTS "holdfast_locks_values" (
    name       bytea PRIMARY KEY,
    version    bigint NOT NULL,
    data       bytea NOT NULL,
    written_at timestamptz NOT NULL,
    expires_at timestamptz,
    UNIQUE (expires_at, name)
) WITH (vacuum_truncate = false);

CREATE TABLE IF NOT EXISTS "holdfast_fence" (
  name TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  token BIGINT NOT NULL,
  read_token BIGINT NOT NULL DEFAULT 0
);

INSERT INTO holdfast_fence (name, token, read_token) VALUES
('account:7', '8000000000000010', '8000000000000020'),
('{user:42}:café', '8000000000000010', '8000000000000020');

INSERT INTO holdfast_locks (name, state, owner, token, granted_at, expires_at, client, waiters, shared_from, permits) VALUES
('adopted', 'held', 'e8953b6e-d922-4c27-ad83-975458f3837e:2873041161783055098', '8000021000000001', '2027-01-04 14:32:10.823313+00', '2037-01-01 14:32:10.829224+00', 'detached=true&host=vm&label=deploy&pid=2844&program=holdfast&started=1799073130807&notes=1', NULL, NULL, NULL),
('depot/repaired', 'free', 'fc325825-b972-4ea7-b621-5f08130d80b2:5734683777325296581', '8000000000000002', '2027-01-04 14:32:00.602849+00', '2027-01-04 14:32:00.631566+00', 'host=vm&label=manual+run&pid=1568&program=holdfast&started=1799073120572&notes=1', NULL, NULL, NULL),
('depot/waiting', 'held', 'b6bf09b1-d969-482c-8a37-d9f11b534ebc:7291507079266242049', '8000018000000001', '2027-01-04 14:32:00.810387+00', '2037-01-01 14:32:00.810387+00', 'host=vm&label=label-depot%2Fwaiting&pid=1604&program=holdfast&started=1799073120788&notes=1', '{-8328514457732346690}', NULL, NULL),
('detached', 'held', '8630f450-ea63-4c43-88a1-a9c3766c93c0:5616785004771276611', '8000020000000001', '2027-01-04 14:32:10.679029+00', '2037-01-01 14:32:10.682175+00', 'detached=true&host=vm&label=deploy&pid=2817&program=holdfast&started=1799073130660&notes=1', NULL, NULL, NULL),
('failed-run', 'free', '40a87bd5-a991-414d-8edd-df84dc13e048:654204522921256216', '8000012000000001', '2027-01-04 14:31:51.987948+00', '2027-01-04 14:31:52.015072+00', 'host=vm&label=false&pid=347&program=holdfast&started=1799073111958&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', '0e950d06-9b06-4dac-8df1-5adf35644238:7896214783332210301', '8000015000000003', '2027-01-04 14:31:53.548613+00', '2027-01-04 14:31:53.594289+00', 'host=vm&label=false&pid=687&program=holdfast&started=1799073113522&notes=1', NULL, NULL, NULL),
('held', 'held', '606e7ac5-d9b2-4afb-baae-7dc39d31b844:2741502063140119228', '8000003000000001', '2027-01-04 14:31:44.93965+00', '2037-01-01 14:31:44.93965+00', 'host=vm&label=label-held&pid=31708&program=holdfast&started=1799073104913&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', '0a5eb9f8-ad0d-46cd-b702-6e981d9e16ba:200492561457221348', '8000005000000001', '2027-01-04 14:31:45.361077+00', '2037-01-01 14:31:45.361077+00', 'host=vm&label=label-jobs%2F100%25&pid=31827&program=holdfast&started=1799073105334&notes=1', NULL, NULL, NULL),
('leader', 'held', 'ee963935-b381-4a5b-b2d8-3b134b51ac5e:2991827073796250578', '8000007000000001', '2027-01-04 14:31:48.432013+00', '2037-01-01 14:31:48.432013+00', 'host=vm&label=cat&pid=32109&program=holdfast&started=1799073108394&notes=1', NULL, NULL, NULL),
('left', 'held', '34b8094e-b239-4839-a038-83b69e1d126e:7803310803636638000', '8000000000000001', '2027-01-04 14:32:10.987284+00', '2037-01-01 14:32:10.987284+00', 'host=vm&label=sh&pid=2882&program=holdfast&started=1799073130974&notes=1', '{-804034544913329043}', NULL, NULL),
('mutex-queue', 'held', '703175ba-f832-4bd7-ac04-eb398eed1dfd:8579617356190068770', '8000000000000001', '2027-01-04 14:31:45.763249+00', '2037-01-01 14:31:45.763249+00', 'host=vm&label=label-mutex-queue&pid=31908&program=holdfast&started=1799073105747&notes=1', '{-7127417495417484285,-6066335743076561825}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2027-01-04 14:31:50.961081+00', '2037-01-01 14:31:50.961081+00', '', '{-7435004793044169502,-1227375323080823846}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2027-01-04 14:31:50.376674+00', '2037-01-01 14:31:50.569463+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', 'f3b69fac-48f3-44db-ac94-d29df1d8862a:7868574832679152867', '8000000000000001', '2027-01-04 14:31:46.628339+00', '2037-01-01 14:31:46.628339+00', 'host=vm&label=label-plain-queue&pid=31992&program=holdfast&started=1799073106598&notes=1', '{-4194881470265503808}', NULL, NULL),
('private-agent', 'held', '88e143b1-7470-813c-9d99-adecff164536:5330528817090048776', '8000019000000001', '2027-01-04 14:32:08.371174+00', '2037-01-01 14:32:08.371174+00', 'host=vm&label=&pid=4242&program=caller&started=1799073128344&notes=1', NULL, NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2027-01-04 14:31:49.393905+00', '2037-01-01 14:31:49.393905+00', '', '{-7486302124523513284,-4125933780058480716}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2027-01-04 14:31:48.879479+00', '2037-01-01 14:31:49.11358+00', '', NULL, '8000009000000001', NULL),
('released', 'free', 'bb807fd2-e13f-4efd-bc2a-e7ddf4011a5d:2522096700617910937', '8000001000000001', '2027-01-04 14:31:44.555212+00', '2027-01-04 14:31:44.576675+00', 'host=vm&label=true&pid=31601&program=holdfast&started=1799073104534&notes=1', NULL, NULL, NULL),
('resting', 'resting', '4c4ddced-8518-4fd0-bab0-e386161b309e:6532657158844996619', '8000002000000001', '2027-01-04 14:31:44.73914+00', '2037-01-01 14:31:44.745601+00', 'host=vm&label=nightly&pid=31646&program=holdfast&started=1799073104700&notes=1', NULL, NULL, NULL),
('retried-run', 'free', '62708f01-9aa7-4a2e-bc66-9d5d48bf8cc4:2962249030839057866', '8000017000000002', '2027-01-04 14:31:54.457629+00', '2027-01-04 14:31:54.50825+00', 'host=vm&label=true&pid=887&program=holdfast&started=1799073114436&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', '826cd7a6-6937-44f1-9cc3-6eafa0a9c0e6:8542184626992088126', '8000006000000001', '2027-01-04 14:31:45.517475+00', '2037-01-01 14:31:45.517475+00', 'host=vm&label=label-revoked&pid=31876&program=holdfast&started=1799073105496&notes=1', NULL, NULL, NULL),
('right', 'held', '1d44275b-4809-4b5e-9a79-2ff1759b8869:5431565430052397380', '8000000000000001', '2027-01-04 14:32:11.031124+00', '2037-01-01 14:32:11.031124+00', 'host=vm&label=sh&pid=2900&program=holdfast&started=1799073131017&notes=1', '{-2361327132700300919}', NULL, NULL),
('running-run', 'held', '78c2a892-11fb-446d-ab46-b6189075811f:3730387058263706482', '8000013000000001', '2027-01-04 14:31:52.169584+00', '2037-01-01 14:31:52.169584+00', 'host=vm&label=label-running-run&pid=396&program=holdfast&started=1799073112141&notes=1', NULL, NULL, NULL),
('running-tick', 'held', 'df9be8d1-c45a-4cb1-ba9c-3aecdcfeaea5:1640583719330911098', '8000016000000003', '2027-01-04 14:31:54.094005+00', '2037-01-01 14:31:54.094005+00', 'host=vm&label=cat&pid=803&program=holdfast&started=1799073114062&notes=1', NULL, NULL, NULL),
('shared-agent', 'held', '47a15110-2d8a-8e8d-b192-4dedd1efbcac:1290493438551317789', '8000000000000001', '2027-01-04 14:32:08.415154+00', '2037-01-01 14:32:08.415154+00', 'host=vm&label=&pid=2472&program=agent+agent&started=1799073128395&notes=1', NULL, NULL, NULL),
('shop/overlapping', 'free', 'ce33635b-494f-4de8-b169-e0e06e68e1e3:8782490057865640372', '8000000000000001', '2027-01-04 14:32:00.023035+00', '2027-01-04 14:32:00.079528+00', 'host=vm&label=&pid=1076&program=holdfast&started=1799073115445&notes=1', NULL, NULL, NULL),
('shop/paused', 'free', '6e3a930b-42f5-4b66-bf84-44bb7b1a850d:5647596074850585747', '8000000000000002', '2027-01-04 14:31:55.099175+00', '2027-01-04 14:31:55.12483+00', 'host=vm&label=manual+run&pid=1008&program=holdfast&started=1799073115070&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', 'df3d62bb-0815-4e17-ba36-8e4dd86efed5:398912538424611267', '8000011000000001', '2027-01-04 14:31:51.797376+00', '2027-01-04 14:31:51.831412+00', 'host=vm&label=true&pid=32707&program=holdfast&started=1799073111768&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', 'de63abbe-fb45-4c86-b28b-4356837db909:2410836856053772587', '8000014000000003', '2027-01-04 14:31:53.031402+00', '2027-01-04 14:31:53.055431+00', 'host=vm&label=true&pid=563&program=holdfast&started=1799073113002&notes=1', NULL, NULL, NULL),
('writer', 'held', 'da0ded30-a396-44db-ba82-72a3ffa133e3:2726322186267954464', '8000008000000001', '2027-01-04 14:31:48.648138+00', '2037-01-01 14:31:48.648138+00', 'kind=write&host=vm&label=label-writer&pid=32156&program=holdfast&started=1799073108623&notes=1', NULL, NULL, NULL),
(E'\\00227042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '2027-01-04 14:32:11.185857+00', '2037-01-01 14:33:11.027728+00', '', NULL, NULL, NULL),
(E'\\002360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '2027-01-04 14:32:11.17346+00', '2037-01-01 14:33:10.946057+00', '', NULL, NULL, NULL),
(E'\\00259d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '2027-01-04 14:32:02.424567+00', '2037-01-01 14:33:00.809382+00', '', NULL, NULL, NULL),
(E'\\0028347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '2027-01-04 14:31:46.95836+00', '2037-01-01 14:32:46.625774+00', '', NULL, NULL, NULL),
(E'\\0029953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '2027-01-04 14:31:45.88373+00', '2037-01-01 14:32:45.773549+00', '', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', '8af97cbc-d833-4e62-bf62-cf6b9a28bc50:8294117951261595097', '8000004000000001', '2027-01-04 14:31:45.136337+00', '2037-01-01 14:31:45.136337+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=31775&program=holdfast&started=1799073105115&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2027-01-04 14:32:15.818311+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('3522674429177923310', 'permit-queue', '7', '7da99e45-7994-4052-b159-2eedf66510f3:5968564651802528343', '2027-01-04 14:32:19.527944+00', 'permit', 'false', '2027-01-04 14:31:51.550088+00', 'host=vm&label=label-permit-queue&pid=32646&program=holdfast&started=1799073111504&notes=1', '1', '3'),
('3695704780749794103', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '9', '4a41a712-8a0b-4f00-8ba8-81fe144b89ad:6304965284203962971', '2027-01-04 14:32:22.123935+00', 'mutex', 'false', '2027-01-04 14:32:11.123375+00', 'host=vm&label=true&pid=2917&program=holdfast&started=1799073131090&notes=1', '0', '0'),
('4021349884775324348', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '076b51b7-5462-4799-b927-a952a453f30b:6636669055688478225', '2027-01-04 14:32:25.981839+00', 'mutex', 'false', '2027-01-04 14:31:46.955432+00', 'host=vm&label=label-plain-queue&pid=32021&program=holdfast&started=1799073106927&notes=1', '0', '0'),
('6224258251497750786', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '10', 'ee988a24-68cf-437c-aa96-a6a9b21f13d1:5153918043632377828', '2027-01-04 14:32:22.185082+00', 'mutex', 'false', '2027-01-04 14:32:11.184092+00', 'host=vm&label=true&pid=2898&program=holdfast&started=1799073131134&notes=1', '0', '0'),
('6548363365614669946', 'mutex-queue', '2', 'd4e306a4-2443-4836-9876-3438128b4c7a:6551868958559021950', '2027-01-04 14:32:20.02532+00', 'mutex', 'false', '2027-01-04 14:31:46.037772+00', 'host=vm&label=label-mutex-queue&pid=31961&program=holdfast&started=1799073106008&notes=1', '0', '0'),
('6556699424365386117', 'read-queue', '5', '289e42ff-2f12-45bd-aad0-04dcf7cd846a:1191073822203679022', '2027-01-04 14:32:19.841722+00', 'read', 'true', '2027-01-04 14:31:49.88071+00', 'host=vm&label=label-read-queue&pid=32327&program=holdfast&started=1799073109798&notes=1', '0', '0'),
('6824188610632681083', 'permit-queue', '6', 'c59bc3a4-d8cf-402b-8ab3-2250b4d564c7:7826341259510532537', '2027-01-04 14:32:19.28254+00', 'permit', 'false', '2027-01-04 14:31:51.298447+00', 'host=vm&label=label-permit-queue&pid=32601&program=holdfast&started=1799073111251&notes=1', '3', '3'),
('6895786368262909071', 'mutex-queue', '1', 'bb302f9b-d790-4ef7-b194-a322dfb8b3c6:1622870088541293068', '2027-01-04 14:32:19.871521+00', 'mutex', 'false', '2027-01-04 14:31:45.879144+00', 'host=vm&label=label-mutex-queue&pid=31933&program=holdfast&started=1799073105860&notes=1', '0', '0'),
('7278770442557498267', 'read-queue', '4', '9a290f54-78ef-47c0-9d6c-c3cfbd6b15e4:278139436502149171', '2027-01-04 14:32:19.55996+00', 'write', 'false', '2027-01-04 14:31:49.570234+00', 'host=vm&label=label-read-queue&pid=32291&program=holdfast&started=1799073109545&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('3078345058455448156', 'readers', 'held', '995b45c5-6cc5-49c1-a799-5d8cd3acece9:354401188533119474', '8000009000000001', '2027-01-04 14:31:48.879479+00', '2037-01-01 14:31:48.879479+00', 'host=vm&label=label-readers&pid=32198&program=holdfast&started=1799073108840&notes=1', '0'),
('3663581541437179396', 'permit-queue', 'held', 'adc22373-f0c9-4f2a-ade0-ef7b82b591c2:3821868794342074838', '8000000000000001', '2027-01-04 14:31:50.961081+00', '2037-01-01 14:31:50.961081+00', 'host=vm&label=label-permit-queue&pid=32541&program=holdfast&started=1799073110912&notes=1', '1'),
('5479493308038115798', 'readers', 'revoked', 'a446b6f8-2932-46d0-888d-f311e80f4991:1521817190947279939', '8000009000000003', '2027-01-04 14:31:49.11358+00', '2037-01-01 14:31:49.11358+00', 'host=vm&label=label-readers&pid=32235&program=holdfast&started=1799073109072&notes=1', '0'),
('636448909963308001', 'permits', 'revoked', 'd75744ad-7b9a-4f34-9d6f-a1913cc1ce35:7066510544430677799', '8000010000000003', '2027-01-04 14:31:50.569463+00', '2037-01-01 14:31:50.569463+00', 'host=vm&label=label-permits&pid=32460&program=holdfast&started=1799073110527&notes=1', '1'),
('8260115393335951107', 'readers', 'held', 'ff10fffc-6146-4d6e-9bfa-ce7b2001af26:2846639621740846102', '8000009000000002', '2027-01-04 14:31:48.999821+00', '2037-01-01 14:31:48.999821+00', 'host=vm&label=label-readers&pid=32217&program=holdfast&started=1799073108970&notes=1', '0'),
('8467220988857504168', 'read-queue', 'held', '7d8524e2-95a4-4544-a846-585ca4825176:3446933265270793872', '8000000000000001', '2027-01-04 14:31:49.393905+00', '2037-01-01 14:31:49.393905+00', 'host=vm&label=label-read-queue&pid=32267&program=holdfast&started=1799073109367&notes=1', '0'),
('8590653524911787063', 'permits', 'held', '8c6acf56-17d0-44a5-ac63-0a5294525d35:7917561053490874978', '8000010000000002', '2027-01-04 14:31:50.46817+00', '2037-01-01 14:31:50.46817+00', 'host=vm&label=label-permits&pid=32433&program=holdfast&started=1799073110436&notes=1', '2'),
('9201920142166177957', 'permits', 'held', 'd66d6afa-32df-4446-b1ea-fe6e569e2248:2577825900813225234', '8000010000000001', '2027-01-04 14:31:50.376674+00', '2037-01-01 14:31:50.376674+00', 'host=vm&label=label-permits&pid=32414&program=holdfast&started=1799073110354&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('depot/repaired', '1799073120413392', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":1568,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":17000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":185717272,"started":"2027-01-04T14:32:00.607Z","ran_ns":14253803,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-04T14:32:00.413Z","ran_ns":26379611,"outcome":"failed","text":"exit code 1"}]}', '2027-01-04 14:32:00.625343+00', '2028-04-03 14:32:00.625283+00'),
('depot/waiting', '1799073120319370', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":1511,"period_ns":31536000000000000,"outcome":"failed","took_ns":13946888,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-04T14:32:00.319Z","ran_ns":13913415}', '2027-01-04 14:32:00.336672+00', '2028-04-03 14:32:00.336644+00'),
('failed-run', '1799073111995559', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":347,"period_ns":86400000000000,"outcome":"failed","took_ns":15802843,"program":"false","started":"2027-01-04T14:31:51.995Z","ran_ns":15780060}', '2027-01-04 14:31:52.014622+00', '2027-01-12 14:31:52.014601+00'),
('failed-tick', '1799073113307490', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":687,"period_ns":31536000000000000,"outcome":"failed","took_ns":33955167,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":111286691,"started":"2027-01-04T14:31:53.557Z","ran_ns":33894353,"success":"2027-01-04T14:31:53.322Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-04T14:31:53.439Z","ran_ns":19148298,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-04T14:31:53.307Z","ran_ns":15419805,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-04 14:31:53.593809+00', '2028-04-03 14:31:53.593755+00'),
('holdfast:group:depot', '1799073120930565', '{"kind":"group","group":{"replicas":[{"id":"5R43YYD7ZOBF","host":"vm","pid":1628,"version":"(devel)","started":"2027-01-04T14:32:00.899Z","seen":"2027-01-04T14:32:01.324Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-04T14:32:01.318Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-04T14:32:00.93Z","dropped":"2027-01-04T14:32:01.318Z"}],"changes":1799073120930001}}', '2027-01-04 14:32:01.325137+00', '2027-04-04 14:32:01.325116+00'),
('holdfast:group:mill', '1799073126647692', '{"kind":"group","group":{"replicas":[{"id":"33U4YPK47ZTK","host":"vm","pid":2050,"version":"(devel)","started":"2027-01-04T14:32:06.529Z","seen":"2027-01-04T14:32:07.44Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-04T14:32:07.339Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-04T14:32:07.1Z","dropped":"2027-01-04T14:32:07.339Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-04T14:32:07.091Z","dropped":"2027-01-04T14:32:07.1Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-04T14:32:06.647Z","dropped":"2027-01-04T14:32:07.091Z"}],"changes":1799073126647005}}', '2027-01-04 14:32:07.440921+00', '2027-04-04 14:32:07.440879+00'),
('holdfast:group:shop', '1799073114675948', '{"kind":"group","group":{"replicas":[{"id":"YQWELBNHLLG3","host":"vm","pid":1076,"version":"(devel)","started":"2027-01-04T14:31:55.443Z","seen":"2027-01-04T14:32:00.136Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-04T14:31:55.464Z","stopped":"2027-01-04T14:32:00.136Z"},{"digest":"d280c04946e02133","loaded":"2027-01-04T14:31:54.675Z","stopped":"2027-01-04T14:31:54.741Z"}],"changes":1799073114675002}}', '2027-01-04 14:32:00.146414+00', '2027-04-04 14:32:00.146313+00'),
('holdfast:job:depot/removed', '1799073120953948', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:32:00.953Z","since":"2027-01-04T14:32:00.953Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-04T14:32:01.329Z"}}', '2027-01-04 14:32:01.329846+00', '2027-09-28 22:00:00.000821+00'),
('holdfast:job:depot/repaired', '1799073120620645', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:32:01.32Z","since":"2027-01-04T14:32:00.952Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:32:00.617Z","ran_ns":3994220,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-04T14:32:00.62099422Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '2027-01-04 14:32:01.321136+00', '2027-09-28 22:00:00.001118+00'),
('holdfast:job:depot/waiting', '1799073120950879', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:32:01.319Z","since":"2027-01-04T14:32:00.95Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-04T14:32:01.173Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job''s lock was held by pid 1604 on vm since 14:32:00 (holdfast label-depot/waiting)"}}}', '2027-01-04 14:32:06.178393+00', '2027-09-28 22:00:00.000364+00'),
('holdfast:job:mill/orphaned', '1799073126676781', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:32:07.105Z","since":"2027-01-04T14:32:06.676Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '2027-01-04 14:32:07.105927+00', '2027-09-28 22:00:00.000889+00'),
('holdfast:job:mill/returned', '1799073126680320', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-04T14:32:07.106Z","since":"2027-01-04T14:32:07.309Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-04T14:32:07.047Z","until":"2027-01-04T14:32:07.309Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '2027-01-04 14:32:07.310792+00', '2027-09-28 22:00:00.001721+00'),
('holdfast:job:shop/overlapping', '1799073115474696', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-04T14:31:55.474Z","since":"2027-01-04T14:31:55.474Z","due":"2027-01-04T14:32:00Z","next":"2027-01-04T14:32:05Z","runs":[{"token":8000000000000001,"tick":"2027-01-04T14:32:00Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-04T14:32:00.078Z","ran_ns":17395716,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-04T14:32:00Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-04T14:32:00.078Z","ran_ns":17395716,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"ea8871fc01db1c6f","claim":"WFYUTWMRROZJ"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '2027-01-04 14:32:00.102045+00', '2027-04-04 14:32:00.10203+00'),
('holdfast:job:shop/paused', '1799073114696718', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-04T14:31:54.696Z","since":"2027-01-04T14:31:55.294Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-04T14:31:55.368Z","host":"vm"},{"since":"2027-01-04T14:31:55.216Z","until":"2027-01-04T14:31:55.294Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:31:55.114Z","ran_ns":9219855,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:31:54.891Z","ran_ns":8500148,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-04T14:31:54.899500148Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-04T14:31:55.114Z","ran_ns":9219855,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '2027-01-04 14:31:55.372117+00', NULL),
('holdfast:waits:1d44275b', '1799073134118313', '{"kind":"waits","waits":[{"id":"4a41a712-8a0b-1","client":"4a41a712","host":"vm","pid":2917,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1799073131116,"written_ms":1799073135121,"holds":["c83daea1d9089ca3"],"seen":"6bc885850b480ef9"}]}', '2027-01-04 14:32:15.126334+00', '2027-01-04 14:33:15.126244+00'),
('holdfast:waits:34b8094e', '1799073134182697', '{"kind":"waits","waits":[{"id":"ee988a24-68cf-1","client":"ee988a24","host":"vm","pid":2898,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1799073131179,"written_ms":1799073134191,"holds":["4603b9a4782e8655"],"seen":"6bc885850b480ef9"}]}', '2027-01-04 14:32:14.193897+00', '2027-01-04 14:33:14.193867+00'),
('holdfast:waits:47a15110:calls', '1799073130397883', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1799073128394,"hold":"76e0144d3d2af760"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1799073128394}]}', '2027-01-04 14:32:10.398959+00', '2027-01-04 14:33:10.398959+00'),
('holdfast:waits:88e143b1:calls', '1799073130349514', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1799073128342}]}', '2027-01-04 14:32:10.354129+00', '2027-01-04 14:33:10.354129+00'),
('latch', '1799073112337647', '{"kind":"latch","count":2,"round":8083604217208512,"updates":"ABy3/sXfHsAAGlAK7jAbNg=="}', '2027-01-04 14:31:52.457094+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":32109}', '2027-01-04 14:31:48.450071+00', '2027-01-04 15:31:48.450071+00'),
('opened-latch', '1799073112530398', '{"kind":"latch","round":6696460756883479,"updates":"ABfKZUSqmBcABCynSo1C5g=="}', '2027-01-04 14:31:52.604357+00', '2027-01-04 15:31:52.604279+00'),
('retried-run', '1799073114377739', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":887,"period_ns":86400000000000,"outcome":"succeeded","took_ns":37693748,"program":"true","retries":1,"delay_ns":78479105,"started":"2027-01-04T14:31:54.461Z","ran_ns":37663050,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-04T14:31:54.377Z","ran_ns":12616517,"outcome":"failed","text":"exit code 1"}]}', '2027-01-04 14:31:54.505917+00', '2027-01-12 14:31:54.505877+00'),
('running-run', '1799073112175631', '{"kind":"once","token":8000013000000001,"host":"vm","pid":396,"period_ns":86400000000000,"took_ns":52290622,"program":"cat","started":"2027-01-04T14:31:52.175Z"}', '2027-01-04 14:31:52.235088+00', '2027-01-12 14:31:52.235049+00'),
('running-tick', '1799073113898708', '{"kind":"once","token":8000016000000003,"host":"vm","pid":803,"period_ns":31536000000000000,"took_ns":34883966,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":96323938,"started":"2027-01-04T14:31:54.101Z","success":"2027-01-04T14:31:53.926Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-04T14:31:53.998Z","ran_ns":12613381,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-04T14:31:53.898Z","ran_ns":28311127,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-04 14:31:54.139115+00', '2028-04-03 14:31:54.139086+00'),
('shop/overlapping', '1799073120026642', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":1076,"period_ns":5000000000,"outcome":"succeeded","took_ns":51386289,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-04T14:32:00Z","next":"2027-01-04T14:32:05Z","started":"2027-01-04T14:32:00.026Z","ran_ns":51354510}', '2027-01-04 14:32:00.079218+00', '2027-04-04 14:32:05.079178+00'),
('succeeded-run', '1799073111802836', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":32707,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":23949649,"program":"true","started":"2027-01-04T14:31:51.802Z","ran_ns":23913832}', '2027-01-04 14:31:51.830244+00', '2028-01-12 14:31:51.830207+00'),
('succeeded-tick', '1799073112794306', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":563,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":15067447,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":120872129,"started":"2027-01-04T14:31:53.037Z","ran_ns":15042310,"success":"2027-01-04T14:31:52.808Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-04T14:31:52.911Z","ran_ns":21797439,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-04T14:31:52.794Z","ran_ns":14750763,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-04 14:31:53.054921+00', '2028-04-03 14:31:53.054873+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
