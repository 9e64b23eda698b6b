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
('adopted', 'held', '81be1a15-73a1-44cc-8657-763f5f60255f:8405071169385507957', '8000021000000001', '2027-01-01 09:05:27.034954+00', '2036-12-29 09:05:27.04616+00', 'detached=true&host=vm&label=deploy&pid=20728&program=holdfast&started=1798794326936&notes=1', NULL, NULL, NULL),
('depot/repaired', 'free', '971722d3-9c61-4bc4-8a3c-8cab99a26bb4:7775585326455546828', '8000000000000002', '2027-01-01 09:05:16.548673+00', '2027-01-01 09:05:16.614352+00', 'host=vm&label=manual+run&pid=18696&program=holdfast&started=1798794316476&notes=1', NULL, NULL, NULL),
('depot/waiting', 'held', 'a9b4e34e-f516-4fe6-895c-1ab0e2e607de:7406358212017358750', '8000018000000001', '2027-01-01 09:05:16.924745+00', '2036-12-29 09:05:16.924745+00', 'host=vm&label=label-depot%2Fwaiting&pid=18787&program=holdfast&started=1798794316880&notes=1', '{-2660444565104458019}', NULL, NULL),
('detached', 'held', '902ed4d4-fec9-454c-ada9-c75b49644122:1636979681994514888', '8000020000000001', '2027-01-01 09:05:26.595879+00', '2036-12-29 09:05:26.603556+00', 'detached=true&host=vm&label=deploy&pid=20643&program=holdfast&started=1798794326567&notes=1', NULL, NULL, NULL),
('failed-run', 'free', '3225ee7f-00dc-4dfc-b918-321b81397cb5:9095196269482566607', '8000012000000001', '2027-01-01 09:05:00.785594+00', '2027-01-01 09:05:00.867575+00', 'host=vm&label=false&pid=16373&program=holdfast&started=1798794300593&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', 'b87fa54d-363a-42c3-8bae-cf2b38f642ab:7224438123882470284', '8000015000000003', '2027-01-01 09:05:05.027524+00', '2027-01-01 09:05:05.147323+00', 'host=vm&label=false&pid=17023&program=holdfast&started=1798794304891&notes=1', NULL, NULL, NULL),
('held', 'held', 'dbb06a5d-8665-4033-b988-80f4eefcbb4d:4949433715258243145', '8000003000000001', '2027-01-01 09:04:47.309541+00', '2036-12-29 09:04:47.309541+00', 'host=vm&label=label-held&pid=14608&program=holdfast&started=1798794287226&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', 'c4260e96-2f83-4240-bedf-863f63fe3874:2487733764976320048', '8000005000000001', '2027-01-01 09:04:48.147891+00', '2036-12-29 09:04:48.147891+00', 'host=vm&label=label-jobs%2F100%25&pid=14780&program=holdfast&started=1798794288098&notes=1', NULL, NULL, NULL),
('leader', 'held', 'f4c1ff65-0579-4769-99b9-3a5d6c3bac22:6388486983373614223', '8000007000000001', '2027-01-01 09:04:52.499625+00', '2036-12-29 09:04:52.499625+00', 'host=vm&label=cat&pid=15460&program=holdfast&started=1798794292446&notes=1', NULL, NULL, NULL),
('left', 'held', '7e9dbf90-df9d-423b-99c7-a90c6bc87ca9:3790217946272540852', '8000000000000001', '2027-01-01 09:05:28.029169+00', '2036-12-29 09:05:28.029169+00', 'host=vm&label=sh&pid=20843&program=holdfast&started=1798794327934&notes=1', '{-2542005812428980647}', NULL, NULL),
('mutex-queue', 'held', 'caa87890-692d-4eef-ab47-06b3c1244e7f:7207582085994061487', '8000000000000001', '2027-01-01 09:04:48.870435+00', '2036-12-29 09:04:48.870435+00', 'host=vm&label=label-mutex-queue&pid=14937&program=holdfast&started=1798794288832&notes=1', '{-5113744393705029356,-535866433865007356}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2027-01-01 09:04:57.404827+00', '2036-12-29 09:04:57.404827+00', '', '{-8005298052034492650,-1283764441126601508}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2027-01-01 09:04:56.403723+00', '2036-12-29 09:04:56.860087+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', 'c369a41f-3a8e-410d-96f6-2f8cc6f72ff7:6833211445432982508', '8000000000000001', '2027-01-01 09:04:50.374911+00', '2036-12-29 09:04:50.374911+00', 'host=vm&label=label-plain-queue&pid=15239&program=holdfast&started=1798794290334&notes=1', '{-4094875434307959994}', NULL, NULL),
('private-agent', 'held', 'e4e23a45-1613-8ea6-9684-3d0078d29630:3213981821868543568', '8000019000000001', '2027-01-01 09:05:23.925492+00', '2036-12-29 09:05:23.925492+00', 'host=vm&label=&pid=4242&program=caller&started=1798794323878&notes=1', NULL, NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2027-01-01 09:04:54.447476+00', '2036-12-29 09:04:54.447476+00', '', '{-1553890846417285517,-4791292003802682198}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2027-01-01 09:04:53.333411+00', '2036-12-29 09:04:53.735829+00', '', NULL, '8000009000000001', NULL),
('released', 'free', '49015fd7-eb7d-4692-9d79-89eb3727237e:5682936769980875885', '8000001000000001', '2027-01-01 09:04:46.299358+00', '2027-01-01 09:04:46.348925+00', 'host=vm&label=true&pid=14391&program=holdfast&started=1798794286245&notes=1', NULL, NULL, NULL),
('resting', 'resting', '2ebc988b-6d71-45e4-a2d2-1c01e66b6af3:252555067112105154', '8000002000000001', '2027-01-01 09:04:46.828598+00', '2036-12-29 09:04:46.838782+00', 'host=vm&label=nightly&pid=14491&program=holdfast&started=1798794286736&notes=1', NULL, NULL, NULL),
('retried-run', 'free', '70ad4f1a-1a99-45aa-b184-d26aeb89c282:5165736580173514293', '8000017000000002', '2027-01-01 09:05:07.209101+00', '2027-01-01 09:05:07.276272+00', 'host=vm&label=true&pid=17480&program=holdfast&started=1798794307110&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', '8b8792cf-03df-49e7-b307-3fedb5260d50:7894733347261385580', '8000006000000001', '2027-01-01 09:04:48.496241+00', '2036-12-29 09:04:48.496241+00', 'host=vm&label=label-revoked&pid=14878&program=holdfast&started=1798794288450&notes=1', NULL, NULL, NULL),
('right', 'held', '76d817df-2c16-4ff3-b370-0b3ebf2fda68:349046847979930633', '8000000000000001', '2027-01-01 09:05:28.201162+00', '2036-12-29 09:05:28.201162+00', 'host=vm&label=sh&pid=20876&program=holdfast&started=1798794328127&notes=1', '{-5431901053312847879}', NULL, NULL),
('running-run', 'held', '9a2e9847-d157-450e-86d7-16f086a94b47:5870609583215155481', '8000013000000001', '2027-01-01 09:05:01.128841+00', '2036-12-29 09:05:01.128841+00', 'host=vm&label=label-running-run&pid=16421&program=holdfast&started=1798794301060&notes=1', NULL, NULL, NULL),
('running-tick', 'held', '2086d4e0-00a4-461e-835b-98a16802cb1f:7893934485538112933', '8000016000000003', '2027-01-01 09:05:06.402495+00', '2036-12-29 09:05:06.402495+00', 'host=vm&label=cat&pid=17318&program=holdfast&started=1798794306350&notes=1', NULL, NULL, NULL),
('shared-agent', 'held', '12800ad6-c727-836a-8473-e677e0c55d98:4695983997814716107', '8000000000000001', '2027-01-01 09:05:24.043621+00', '2036-12-29 09:05:24.043621+00', 'host=vm&label=&pid=20249&program=agent+agent&started=1798794323981&notes=1', NULL, NULL, NULL),
('shop/overlapping', 'free', 'f2dc1c44-f3a4-44ce-99b8-2bafdb4fbdd0:811395452488651777', '8000000000000001', '2027-01-01 09:05:15.121937+00', '2027-01-01 09:05:15.232917+00', 'host=vm&label=&pid=17984&program=holdfast&started=1798794310473&notes=1', NULL, NULL, NULL),
('shop/paused', 'free', '30450c20-9b0a-434a-8fdc-8a6b9dea82c5:820676688515123528', '8000000000000002', '2027-01-01 09:05:09.054132+00', '2027-01-01 09:05:09.172246+00', 'host=vm&label=manual+run&pid=17789&program=holdfast&started=1798794308932&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', 'fe3c1621-f4b8-4bea-847e-4a296aec215b:4558693846778117237', '8000011000000001', '2027-01-01 09:04:59.290952+00', '2027-01-01 09:04:59.329607+00', 'host=vm&label=true&pid=16308&program=holdfast&started=1798794299248&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', '5a68ddfd-d0bb-4f00-a8f4-71ab1011b95b:2827954299596546731', '8000014000000003', '2027-01-01 09:05:03.332346+00', '2027-01-01 09:05:03.439336+00', 'host=vm&label=true&pid=16714&program=holdfast&started=1798794303229&notes=1', NULL, NULL, NULL),
('writer', 'held', 'e2930366-867d-420d-977d-e1ccae5fae50:699869256595043110', '8000008000000001', '2027-01-01 09:04:52.866531+00', '2036-12-29 09:04:52.866531+00', 'kind=write&host=vm&label=label-writer&pid=15522&program=holdfast&started=1798794292803&notes=1', NULL, NULL, NULL),
(E'\\00227042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '2027-01-01 09:05:28.656692+00', '2036-12-29 09:06:28.108142+00', '', NULL, NULL, NULL),
(E'\\002360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '2027-01-01 09:05:28.571294+00', '2036-12-29 09:06:28.035774+00', '', NULL, NULL, NULL),
(E'\\00259d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '2027-01-01 09:05:19.151689+00', '2036-12-29 09:06:16.886949+00', '', NULL, NULL, NULL),
(E'\\0028347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '2027-01-01 09:04:50.852121+00', '2036-12-29 09:05:50.373959+00', '', NULL, NULL, NULL),
(E'\\0029953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '2027-01-01 09:04:49.31732+00', '2036-12-29 09:05:48.880778+00', '', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', '6fa8c55d-cb5c-4943-b9a5-b9148939649c:4688461009683162001', '8000004000000001', '2027-01-01 09:04:47.721468+00', '2036-12-29 09:04:47.721468+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=14697&program=holdfast&started=1798794287688&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2027-01-01 09:05:15.892634+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('1393713105650569009', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '5699346e-1ef1-4e43-9415-dd46d4a7783a:971993648636198935', '2027-01-01 09:05:41.905974+00', 'mutex', 'false', '2027-01-01 09:04:50.843155+00', 'host=vm&label=label-plain-queue&pid=15304&program=holdfast&started=1798794290742&notes=1', '0', '0'),
('2305633565140652666', 'read-queue', '5', '34ac19c2-045a-4640-9daf-e497e08c8e2e:5377042973805714465', '2027-01-01 09:05:37.555858+00', 'read', 'true', '2027-01-01 09:04:55.629595+00', 'host=vm&label=label-read-queue&pid=15894&program=holdfast&started=1798794295494&notes=1', '0', '0'),
('2827219725214137552', 'permit-queue', '6', '48233acd-a4d3-4934-aa2b-c17fb660b764:8795729538797572199', '2027-01-01 09:05:37.707034+00', 'permit', 'false', '2027-01-01 09:04:57.730319+00', 'host=vm&label=label-permit-queue&pid=16181&program=holdfast&started=1798794297683&notes=1', '3', '3'),
('3296494464175518069', 'mutex-queue', '1', 'd42b0b88-6ce3-452c-a52d-46cda35fba3d:1458511492330176117', '2027-01-01 09:05:37.257976+00', 'mutex', 'false', '2027-01-01 09:04:49.300717+00', 'host=vm&label=label-mutex-queue&pid=15010&program=holdfast&started=1798794289188&notes=1', '0', '0'),
('3504482890858244381', 'mutex-queue', '2', '8ba3ab9f-9bcb-4457-9101-aca1c173dd17:8676415446097096939', '2027-01-01 09:05:37.20118+00', 'mutex', 'false', '2027-01-01 09:04:50.234588+00', 'host=vm&label=label-mutex-queue&pid=15179&program=holdfast&started=1798794290100&notes=1', '0', '0'),
('4256483545278212977', 'permit-queue', '7', 'f08ccd31-a61c-4010-9721-c7d00812cf9d:1297991444062182014', '2027-01-01 09:05:37.594803+00', 'permit', 'false', '2027-01-01 09:04:58.63324+00', 'host=vm&label=label-permit-queue&pid=16228&program=holdfast&started=1798794298526&notes=1', '1', '3'),
('463809103443033618', 'read-queue', '4', '7342032e-d058-4abf-9169-5554d9962a6e:793605716489439356', '2027-01-01 09:05:37.853563+00', 'write', 'false', '2027-01-01 09:04:54.88562+00', 'host=vm&label=label-read-queue&pid=15805&program=holdfast&started=1798794294785&notes=1', '0', '0'),
('7423969169053681862', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', 'd0a24c10-2ef1-426c-b97d-04ba63edd9e8:7620518543676108730', '2027-01-01 09:05:43.557605+00', 'mutex', 'false', '2027-01-01 09:05:28.55021+00', 'host=vm&label=true&pid=20875&program=holdfast&started=1798794328393&notes=1', '0', '0'),
('839363387180419037', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', 'acfdeaab-3e6e-46ef-b51d-96da2d3c6e05:833277444868774080', '2027-01-01 09:05:43.576095+00', 'mutex', 'false', '2027-01-01 09:05:28.558889+00', 'host=vm&label=true&pid=20920&program=holdfast&started=1798794328380&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('1142450256493489485', 'permits', 'held', 'e4e4cb60-4952-498a-9eca-2eeb0c7c46d2:538822921972770706', '8000010000000001', '2027-01-01 09:04:56.403723+00', '2036-12-29 09:04:56.403723+00', 'host=vm&label=label-permits&pid=15982&program=holdfast&started=1798794296308&notes=1', '1'),
('1456359912348323921', 'readers', 'revoked', '7f050798-8dfb-4092-904b-a2070e2cda38:7754676117077036379', '8000009000000003', '2027-01-01 09:04:53.735829+00', '2036-12-29 09:04:53.735829+00', 'host=vm&label=label-readers&pid=15699&program=holdfast&started=1798794293678&notes=1', '0'),
('3641924987574159545', 'readers', 'held', '61b05ae3-1803-443b-b867-38ef62165f94:3897321360560273709', '8000009000000001', '2027-01-01 09:04:53.333411+00', '2036-12-29 09:04:53.333411+00', 'host=vm&label=label-readers&pid=15624&program=holdfast&started=1798794293266&notes=1', '0'),
('3757452955219538707', 'permit-queue', 'held', '0ae8a647-408e-4a9d-b48b-4c96a74ba2ec:2519580489179204698', '8000000000000001', '2027-01-01 09:04:57.404827+00', '2036-12-29 09:04:57.404827+00', 'host=vm&label=label-permit-queue&pid=16128&program=holdfast&started=1798794297345&notes=1', '1'),
('3820925034432696958', 'permits', 'held', 'd0de8288-a50a-4c0d-aa69-22c0a86f547d:5146142410620807961', '8000010000000002', '2027-01-01 09:04:56.650609+00', '2036-12-29 09:04:56.650609+00', 'host=vm&label=label-permits&pid=16010&program=holdfast&started=1798794296566&notes=1', '2'),
('6764581176665755672', 'read-queue', 'held', '5e233de0-7bc1-4ceb-816c-f1f19644dcdc:1204103754109159729', '8000000000000001', '2027-01-01 09:04:54.447476+00', '2036-12-29 09:04:54.447476+00', 'host=vm&label=label-read-queue&pid=15763&program=holdfast&started=1798794294361&notes=1', '0'),
('7411781903321881073', 'permits', 'revoked', '458b28c6-798d-4a3e-81f9-0e1a41abedc5:1100732441473967540', '8000010000000003', '2027-01-01 09:04:56.860087+00', '2036-12-29 09:04:56.860087+00', 'host=vm&label=label-permits&pid=16042&program=holdfast&started=1798794296785&notes=1', '1'),
('7820652241321117206', 'readers', 'held', 'a0f6a446-6fbf-461d-b2db-50ea61bb5077:6411338283772863727', '8000009000000002', '2027-01-01 09:04:53.566816+00', '2036-12-29 09:04:53.566816+00', 'host=vm&label=label-readers&pid=15650&program=holdfast&started=1798794293456&notes=1', '0');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('depot/repaired', '1798794316071498', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":18696,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":32000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":463332121,"started":"2027-01-01T09:05:16.56Z","ran_ns":26818527,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-01T09:05:16.071Z","ran_ns":72257936,"outcome":"failed","text":"exit code 1"}]}', '2027-01-01 09:05:16.604337+00', '2028-03-31 09:05:16.604261+00'),
('depot/waiting', '1798794315805227', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":18531,"period_ns":31536000000000000,"outcome":"failed","took_ns":52424073,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-01T09:05:15.805Z","ran_ns":52292985}', '2027-01-01 09:05:15.881878+00', '2028-03-31 09:05:15.881788+00'),
('failed-run', '1798794300810185', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":16373,"period_ns":86400000000000,"outcome":"failed","took_ns":38819958,"program":"false","started":"2027-01-01T09:05:00.81Z","ran_ns":38756485}', '2027-01-01 09:05:00.860934+00', '2027-01-09 09:05:00.860854+00'),
('failed-tick', '1798794304238091', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":17023,"period_ns":31536000000000000,"outcome":"failed","took_ns":82548908,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":446315809,"started":"2027-01-01T09:05:05.042Z","ran_ns":82453296,"success":"2027-01-01T09:05:04.291Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-01T09:05:04.567Z","ran_ns":71877537,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-01T09:05:04.238Z","ran_ns":53438875,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-01 09:05:05.143083+00', '2028-03-31 09:05:05.142958+00'),
('holdfast:group:depot', '1798794317205537', '{"kind":"group","group":{"replicas":[{"id":"7KLMHMCZPU3C","host":"vm","pid":18821,"version":"(devel)","started":"2027-01-01T09:05:17.078Z","seen":"2027-01-01T09:05:17.621Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-01T09:05:17.607Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-01T09:05:17.205Z","dropped":"2027-01-01T09:05:17.607Z"}],"changes":1798794317205001}}', '2027-01-01 09:05:17.622386+00', '2027-04-01 09:05:17.62234+00'),
('holdfast:group:shop', '1798794307776950', '{"kind":"group","group":{"replicas":[{"id":"F4VS56LDRIY4","host":"vm","pid":17984,"version":"(devel)","started":"2027-01-01T09:05:10.47Z","seen":"2027-01-01T09:05:15.326Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-01T09:05:10.655Z","stopped":"2027-01-01T09:05:15.326Z"},{"digest":"d280c04946e02133","loaded":"2027-01-01T09:05:07.776Z","stopped":"2027-01-01T09:05:08.25Z"}],"changes":1798794307776002}}', '2027-01-01 09:05:15.333891+00', '2027-04-01 09:05:15.333732+00'),
('holdfast:job:depot/removed', '1798794317277653', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-01T09:05:17.277Z","since":"2027-01-01T09:05:17.277Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-01T09:05:17.638Z"}}', '2027-01-01 09:05:17.639309+00', '2027-09-28 22:00:00.001268+00'),
('holdfast:job:depot/repaired', '1798794316586018', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-01T09:05:17.62Z","since":"2027-01-01T09:05:17.269Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:05:16.582Z","ran_ns":3512335,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-01T09:05:16.585512335Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '2027-01-01 09:05:17.620878+00', '2027-09-28 22:00:00.000845+00'),
('holdfast:job:depot/waiting', '1798794317254074', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-01T09:05:17.619Z","since":"2027-01-01T09:05:17.254Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-01T09:05:17.322Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job''s lock was held by pid 18787 on vm since 09:05:16 (holdfast label-depot/waiting)"}}}', '2027-01-01 09:05:22.328894+00', '2027-09-28 22:00:00.000835+00'),
('holdfast:job:shop/overlapping', '1798794310766497', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-01T09:05:10.766Z","since":"2027-01-01T09:05:10.766Z","due":"2027-01-01T09:05:15Z","next":"2027-01-01T09:05:20Z","runs":[{"token":8000000000000001,"tick":"2027-01-01T09:05:15Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-01T09:05:15.23Z","ran_ns":15564185,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-01T09:05:15Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-01T09:05:15.23Z","ran_ns":15564185,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"106f3e8ca7a28cd3","claim":"L4HU5M2X722K"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '2027-01-01 09:05:15.268065+00', '2027-04-01 09:05:15.268035+00'),
('holdfast:job:shop/paused', '1798794307785973', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-01T09:05:07.785Z","since":"2027-01-01T09:05:09.892Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-01T09:05:10.23Z","host":"vm"},{"since":"2027-01-01T09:05:09.518Z","until":"2027-01-01T09:05:09.892Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:05:09.135Z","ran_ns":38481022,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:05:08.608Z","ran_ns":13750802,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-01T09:05:08.621750802Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-01T09:05:09.135Z","ran_ns":38481022,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '2027-01-01 09:05:10.236425+00', NULL),
('holdfast:waits:12800ad6:calls', '1798794325986010', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1798794323975,"hold":"28b8008c24af2dc7"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1798794323975}]}', '2027-01-01 09:05:25.987601+00', '2027-01-01 09:06:25.987601+00'),
('holdfast:waits:76d817df', '1798794331549599', '{"kind":"waits","waits":[{"id":"acfdeaab-3e6e-1","client":"acfdeaab","host":"vm","pid":20920,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798794328545,"written_ms":1798794331561,"holds":["22ee39c10f6297db"],"seen":"5eaf772cdc064b9c"}]}', '2027-01-01 09:05:31.567013+00', '2027-01-01 09:06:31.566966+00'),
('holdfast:waits:7e9dbf90', '1798794331532286', '{"kind":"waits","waits":[{"id":"d0a24c10-2ef1-1","client":"d0a24c10","host":"vm","pid":20875,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798794328528,"written_ms":1798794332542,"holds":["03e7f7097de540a7"],"seen":"5eaf772cdc064b9c"}]}', '2027-01-01 09:05:32.549948+00', '2027-01-01 09:06:32.549879+00'),
('holdfast:waits:e4e23a45:calls', '1798794325880623', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1798794323877}]}', '2027-01-01 09:05:25.882268+00', '2027-01-01 09:06:25.882268+00'),
('latch', '1798794301349881', '{"kind":"latch","count":2,"round":8252938061611875,"updates":"AB1SAOGEA2MAFX0wWJRkew=="}', '2027-01-01 09:05:01.600233+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":15460}', '2027-01-01 09:05:22.541904+00', '2027-01-01 10:05:22.541835+00'),
('opened-latch', '1798794301777136', '{"kind":"latch","round":7309214641903866,"updates":"ABn3sSZRWPoADLCD0KYxCA=="}', '2027-01-01 09:05:01.980423+00', '2027-01-01 10:05:01.980198+00'),
('retried-run', '1798794306973515', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":17480,"period_ns":86400000000000,"outcome":"succeeded","took_ns":42957343,"program":"true","retries":1,"delay_ns":239188053,"started":"2027-01-01T09:05:07.222Z","ran_ns":42620237,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-01T09:05:06.973Z","ran_ns":41957679,"outcome":"failed","text":"exit code 1"}]}', '2027-01-01 09:05:07.274318+00', '2027-01-09 09:05:07.274284+00'),
('running-run', '1798794301143283', '{"kind":"once","token":8000013000000001,"host":"vm","pid":16421,"period_ns":86400000000000,"took_ns":56563519,"program":"cat","started":"2027-01-01T09:05:01.143Z"}', '2027-01-01 09:05:01.208191+00', '2027-01-09 09:05:01.208111+00'),
('running-tick', '1798794305950435', '{"kind":"once","token":8000016000000003,"host":"vm","pid":17318,"period_ns":31536000000000000,"took_ns":76004703,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":186154517,"started":"2027-01-01T09:05:06.414Z","success":"2027-01-01T09:05:06.009Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-01T09:05:06.219Z","ran_ns":46339244,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-01T09:05:05.95Z","ran_ns":59771205,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-01 09:05:06.501577+00', '2028-03-31 09:05:06.501543+00'),
('shop/overlapping', '1798794315133632', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":17984,"period_ns":5000000000,"outcome":"succeeded","took_ns":92883521,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-01T09:05:15Z","next":"2027-01-01T09:05:20Z","started":"2027-01-01T09:05:15.133Z","ran_ns":92847492}', '2027-01-01 09:05:15.231327+00', '2027-04-01 09:05:20.231277+00'),
('succeeded-run', '1798794299298187', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":16308,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":22886489,"program":"true","started":"2027-01-01T09:04:59.298Z","ran_ns":22846075}', '2027-01-01 09:04:59.328573+00', '2028-01-09 09:04:59.328529+00'),
('succeeded-tick', '1798794302545837', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":16714,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":61751264,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":359578949,"started":"2027-01-01T09:05:03.356Z","ran_ns":61680261,"success":"2027-01-01T09:05:02.65Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-01T09:05:02.975Z","ran_ns":79091665,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-01T09:05:02.545Z","ran_ns":105539017,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-01 09:05:03.435617+00', '2028-03-31 09:05:03.435543+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
