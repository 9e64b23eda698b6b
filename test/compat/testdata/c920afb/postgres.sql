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
('adopted', 'held', '04485716-9aa5-4108-b167-8492d1be954c:1773212066147829540', '8000015000000001', '2026-12-26 12:44:09.989549+00', '2036-12-23 12:44:10.013548+00', 'detached=true&host=vm&label=deploy&pid=27988&program=holdfast&started=1798289049943', NULL, NULL, NULL),
('detached', 'held', '1439cfea-52c8-463d-9094-3e129b441228:5130646221573339503', '8000014000000001', '2026-12-26 12:44:09.73443+00', '2036-12-23 12:44:09.766053+00', 'detached=true&host=vm&label=deploy&pid=27957&program=holdfast&started=1798289049687', NULL, NULL, NULL),
('failed-run', 'free', '3776dfdb-66e3-4a9b-8321-1004d1296c93:3888594774271724473', '8000012000000001', '2026-12-26 12:44:08.47264+00', '2026-12-26 12:44:08.598835+00', 'host=vm&label=false&pid=27844&program=holdfast&started=1798289048424', NULL, NULL, NULL),
('held', 'held', 'edccebdf-fa07-4022-8428-6d9ba4dd34eb:2266010166282466714', '8000003000000001', '2026-12-26 12:44:01.199691+00', '2036-12-23 12:44:01.199691+00', 'host=vm&label=label-held&pid=27134&program=holdfast&started=1798289041116', NULL, NULL, NULL),
('jobs/100%', 'held', 'e2b63dca-064c-4a91-b14c-90ecea9edb71:4577090490251516029', '8000005000000001', '2026-12-26 12:44:02.105188+00', '2036-12-23 12:44:02.105188+00', 'host=vm&label=label-jobs%2F100%25&pid=27222&program=holdfast&started=1798289042060', NULL, NULL, NULL),
('leader', 'held', '0978e026-1bfb-452c-bf96-aa66910f26a7:5867482151947019357', '8000007000000001', '2026-12-26 12:44:04.140769+00', '2036-12-23 12:44:04.140769+00', 'host=vm&label=cat&pid=27379&program=holdfast&started=1798289044095', NULL, NULL, NULL),
('left', 'held', '099254c9-7641-4d18-832b-bcf1dc68f505:8335846085370907063', '8000000000000001', '2026-12-26 12:44:10.47754+00', '2036-12-23 12:44:10.47754+00', 'host=vm&label=sh&pid=28023&program=holdfast&started=1798289050430', '{8376545745967260275}', NULL, NULL),
('mutex-queue', 'held', '832671f6-3e2d-4ef1-87b6-c3910151cc3e:7332539811232524432', '8000000000000001', '2026-12-26 12:44:02.997559+00', '2036-12-23 12:44:02.997559+00', 'host=vm&label=label-mutex-queue&pid=27289&program=holdfast&started=1798289042859', '{4117001581994244630,1872857114176950850}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2026-12-26 12:44:07.157771+00', '2036-12-23 12:44:07.157771+00', '', '{4941399245038176233}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2026-12-26 12:44:06.374316+00', '2036-12-23 12:44:06.726982+00', '', NULL, '8000010000000001', '4'),
('read-queue', 'shared', 'readers', '8000000000000001', '2026-12-26 12:44:05.557933+00', '2036-12-23 12:44:05.557933+00', '', '{6795438049140945851,5262195450558190082}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2026-12-26 12:44:04.913734+00', '2036-12-23 12:44:05.151605+00', '', NULL, '8000009000000001', NULL),
('released', 'free', '00e9a6d3-c8c7-4e85-9681-afe7ccbe9313:7574957995914632760', '8000001000000001', '2026-12-26 12:44:00.352367+00', '2026-12-26 12:44:00.403877+00', 'host=vm&label=true&pid=27058&program=holdfast&started=1798289040306', NULL, NULL, NULL),
('resting', 'resting', '97669811-9324-4b69-a444-e0755c1e1891:2873807141927293397', '8000002000000001', '2026-12-26 12:44:00.687817+00', '2036-12-23 12:44:00.692568+00', 'host=vm&label=nightly&pid=27100&program=holdfast&started=1798289040654', NULL, NULL, NULL),
('revoked', 'revoked', '4ae33390-8cd0-489c-9d0a-f97747fb5af1:252435226367580621', '8000006000000001', '2026-12-26 12:44:02.520814+00', '2036-12-23 12:44:02.520814+00', 'host=vm&label=label-revoked&pid=27258&program=holdfast&started=1798289042465', NULL, NULL, NULL),
('right', 'held', '9d801f7e-2a6a-4873-8a24-bf840a64ec16:5654927528891297422', '8000000000000001', '2026-12-26 12:44:10.64683+00', '2036-12-23 12:44:10.64683+00', 'host=vm&label=sh&pid=28039&program=holdfast&started=1798289050603', '{6942435334253762757}', NULL, NULL),
('running-run', 'held', '816427f2-8928-4e79-86e6-72995d29a286:5402878796542922468', '8000013000000001', '2026-12-26 12:44:09.042022+00', '2036-12-23 12:44:09.042022+00', 'host=vm&label=label-running-run&pid=27892&program=holdfast&started=1798289048928', NULL, NULL, NULL),
('succeeded-run', 'free', 'cf3b5314-621c-4714-bfac-30dc4f6a22a2:6007679745177310171', '8000011000000001', '2026-12-26 12:44:08.14141+00', '2026-12-26 12:44:08.2093+00', 'host=vm&label=true&pid=27800&program=holdfast&started=1798289048061', NULL, NULL, NULL),
('writer', 'held', '869c31de-9b5b-4d44-969d-aa4e29d7f762:5241894046608785664', '8000008000000001', '2026-12-26 12:44:04.582871+00', '2036-12-23 12:44:04.582871+00', 'kind=write&host=vm&label=label-writer&pid=27420&program=holdfast&started=1798289044536', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', 'cb86bef7-73fd-4612-a09e-fc8d09d29bbe:2206310038175717825', '8000004000000001', '2026-12-26 12:44:01.75171+00', '2036-12-23 12:44:01.75171+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=27168&program=holdfast&started=1798289041697', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2026-12-26 12:43:59.98954+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('3755548495098911745', 'read-queue', '4', '595ed5cd-6239-4777-bdb7-c38a89e68b17:1790212154405742269', '2026-12-26 12:44:19.122109+00', 'read', 'true', '2026-12-26 12:44:06.102938+00', 'host=vm&label=label-read-queue&pid=27577&program=holdfast&started=1798289046055', '0', '0'),
('4309040293417094189', 'mutex-queue', '1', '07753681-1120-4808-89e9-5906321cebf7:773264613991561883', '2026-12-26 12:44:19.360328+00', 'mutex', 'false', '2026-12-26 12:44:03.38712+00', 'host=vm&label=label-mutex-queue&pid=27314&program=holdfast&started=1798289043317', '0', '0'),
('4441903797650700491', 'read-queue', '3', '6ba69867-4bfb-41ef-ac06-f63d6bda0572:840198616623200798', '2026-12-26 12:44:18.815722+00', 'write', 'false', '2026-12-26 12:44:05.857569+00', 'host=vm&label=label-read-queue&pid=27549&program=holdfast&started=1798289045776', '0', '0'),
('5589038087003106688', 'permit-queue', '5', '224242a3-552f-4342-929d-137f64f154a4:7533322829868986342', '2026-12-26 12:44:19.440098+00', 'permit', 'false', '2026-12-26 12:44:07.4854+00', 'host=vm&label=label-permit-queue&pid=27730&program=holdfast&started=1798289047399', '3', '3'),
('6505149512930382494', 'permit-queue', '6', '46ffcd95-7ad5-4dd7-ba11-c0b92eda42be:429059316748890573', '2026-12-26 12:44:18.849284+00', 'permit', 'false', '2026-12-26 12:44:07.876592+00', 'host=vm&label=label-permit-queue&pid=27766&program=holdfast&started=1798289047804', '1', '3'),
('7778464589007060172', 'mutex-queue', '2', 'de098b58-f4e4-4509-9cd6-130e2147a308:8363338618376338220', '2026-12-26 12:44:18.749808+00', 'mutex', 'false', '2026-12-26 12:44:03.76848+00', 'host=vm&label=label-mutex-queue&pid=27345&program=holdfast&started=1798289043704', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('1228969147564683086', 'read-queue', 'held', '434c40f4-2c85-4fc4-9fe7-c839a2592b49:9008819408120777016', '8000000000000001', '2026-12-26 12:44:05.557933+00', '2036-12-23 12:44:05.557933+00', 'host=vm&label=label-read-queue&pid=27526&program=holdfast&started=1798289045495', '0'),
('1487484251066856473', 'permits', 'held', '68a49b48-010d-4196-b99d-944bdd474fbe:2964405983327074105', '8000010000000001', '2026-12-26 12:44:06.374316+00', '2036-12-23 12:44:06.374316+00', 'host=vm&label=label-permits&pid=27610&program=holdfast&started=1798289046333', '1'),
('1585806830831867685', 'permit-queue', 'held', 'ba16e5da-0fea-4326-a578-2c9b00f16400:9133699492118160588', '8000000000000001', '2026-12-26 12:44:07.157771+00', '2036-12-23 12:44:07.157771+00', 'host=vm&label=label-permit-queue&pid=27702&program=holdfast&started=1798289047104', '1'),
('5132628738784094100', 'readers', 'held', 'c4df8b6c-cc0e-4bfe-a920-ff9965ba21dd:4251972134055466224', '8000009000000001', '2026-12-26 12:44:04.913734+00', '2036-12-23 12:44:04.913734+00', 'host=vm&label=label-readers&pid=27461&program=holdfast&started=1798289044865', '0'),
('5756073072651711365', 'readers', 'revoked', '1da37f6e-ab0d-41e7-962a-ff0e4f74396c:4391185634582883062', '8000009000000003', '2026-12-26 12:44:05.151605+00', '2036-12-23 12:44:05.151605+00', 'host=vm&label=label-readers&pid=27497&program=holdfast&started=1798289045109', '0'),
('5769810119648243998', 'permits', 'held', '5f1ce122-26e9-4dbc-8842-e846747cbccd:3387013612511713831', '8000010000000002', '2026-12-26 12:44:06.556445+00', '2036-12-23 12:44:06.556445+00', 'host=vm&label=label-permits&pid=27627&program=holdfast&started=1798289046490', '2'),
('6006678463591889713', 'readers', 'held', '64302f79-f710-45b4-b982-d49feb7cfde0:1730235293002689192', '8000009000000002', '2026-12-26 12:44:05.029351+00', '2036-12-23 12:44:05.029351+00', 'host=vm&label=label-readers&pid=27480&program=holdfast&started=1798289044990', '0'),
('6566038657764787673', 'permits', 'revoked', 'ed1034c7-427d-4fea-9617-71b1afc0a1cf:4662583431756983710', '8000010000000003', '2026-12-26 12:44:06.726982+00', '2036-12-23 12:44:06.726982+00', 'host=vm&label=label-permits&pid=27645&program=holdfast&started=1798289046672', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('failed-run', '1798289048487338', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":27844,"period_ns":86400000000000,"outcome":"failed","took_ns":74147649}', '2026-12-26 12:44:08.591392+00', '2027-01-03 12:44:08.581331+00'),
('holdfast:waits:099254c9', '1798289053866275', '{"kind":"waits","waits":[{"id":"7674dea3-ef65-1","client":"7674dea3","host":"vm","pid":28037,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798289050861,"written_ms":1798289054883,"holds":["ceb87d21c99841c4"],"seen":"ec060c09e6df67e2"}]}', '2026-12-26 12:44:14.887247+00', '2026-12-26 12:45:14.887155+00'),
('holdfast:waits:9d801f7e', '1798289053937598', '{"kind":"waits","waits":[{"id":"80801657-b22d-1","client":"80801657","host":"vm","pid":28055,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798289050934,"written_ms":1798289053946,"holds":["d1d39d85b66215f9"],"seen":"ec060c09e6df67e2"}]}', '2026-12-26 12:44:13.952908+00', '2026-12-26 12:45:13.952872+00'),
('latch', '1798289049247924', '{"kind":"latch","count":2,"round":5132952995868316,"updates":"ABI8ZL/3rpwAAeEQRJUB5w=="}', '2026-12-26 12:44:09.393279+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":27379}', '2026-12-26 12:44:04.161398+00', '2026-12-26 13:44:04.161398+00'),
('running-run', '1798289049051868', '{"kind":"once","token":8000013000000001,"host":"vm","pid":27892,"period_ns":86400000000000}', '2026-12-26 12:44:09.079761+00', '2027-01-03 12:44:09.079761+00'),
('succeeded-run', '1798289048144293', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":27800,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":47735731}', '2026-12-26 12:44:08.208096+00', '2028-01-03 12:44:08.207835+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
