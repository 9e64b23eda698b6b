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
('adopted', 'held', 'eaf341dc-80e6-471b-9635-c085988ef83e:7928321897625763908', '8000019000000001', '2026-12-30 08:15:12.920478+00', '2036-12-27 08:15:12.933182+00', 'detached=true&host=vm&label=deploy&pid=30821&program=holdfast&started=1798618512837&notes=1', NULL, NULL, NULL),
('detached', 'held', '2c6198bb-7973-40f8-a700-db5eefc512ea:6316155458378620570', '8000018000000001', '2026-12-30 08:15:12.474118+00', '2036-12-27 08:15:12.483083+00', 'detached=true&host=vm&label=deploy&pid=30704&program=holdfast&started=1798618512412&notes=1', NULL, NULL, NULL),
('failed-run', 'free', 'a76da873-596a-46ed-8234-1567e4971de5:1171208830260613480', '8000012000000001', '2026-12-30 08:15:06.323877+00', '2026-12-30 08:15:06.432724+00', 'host=vm&label=false&pid=29368&program=holdfast&started=1798618506262&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', '75ce7b53-629b-4b1d-a70b-7d59dec9d0e3:5021778779878327014', '8000015000000003', '2026-12-30 08:15:09.81432+00', '2026-12-30 08:15:09.902496+00', 'host=vm&label=false&pid=30027&program=holdfast&started=1798618509745&notes=1', NULL, NULL, NULL),
('held', 'held', '96fa6d48-1fba-46f7-ba2e-3ce3d87bb8bb:328444709943312055', '8000003000000001', '2026-12-30 08:14:56.831746+00', '2036-12-27 08:14:56.831746+00', 'host=vm&label=label-held&pid=27414&program=holdfast&started=1798618496791&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', '9f892399-5024-48d4-bd72-3acaafecf082:2357255670619634121', '8000005000000001', '2026-12-30 08:14:57.460906+00', '2036-12-27 08:14:57.460906+00', 'host=vm&label=label-jobs%2F100%25&pid=27619&program=holdfast&started=1798618497419&notes=1', NULL, NULL, NULL),
('leader', 'held', '26237148-14a8-433f-96fb-b1925de331e5:8192368360254673052', '8000007000000001', '2026-12-30 08:15:00.54408+00', '2036-12-27 08:15:00.54408+00', 'host=vm&label=cat&pid=28362&program=holdfast&started=1798618500499&notes=1', NULL, NULL, NULL),
('left', 'held', 'a79598c3-928b-4aa3-8e4d-e13759298671:6768040183698617575', '8000000000000001', '2026-12-30 08:15:13.474392+00', '2036-12-27 08:15:13.474392+00', 'host=vm&label=sh&pid=30918&program=holdfast&started=1798618513426&notes=1', '{-3929677697847629513}', NULL, NULL),
('mutex-queue', 'held', '6ae40cb7-a8fc-4274-a555-294098fbbcc5:170418990774566506', '8000000000000001', '2026-12-30 08:14:58.180741+00', '2036-12-27 08:14:58.180741+00', 'host=vm&label=label-mutex-queue&pid=27800&program=holdfast&started=1798618498131&notes=1', '{-3918550003341203623,-973550413432168903}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2026-12-30 08:15:03.496128+00', '2036-12-27 08:15:03.496128+00', '', '{-2417671182607204434,-3064502779066055386}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2026-12-30 08:15:02.798561+00', '2036-12-27 08:15:03.101054+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', '43f0c524-97ea-4828-9668-f0f504b88e7e:4816562239257055285', '8000000000000001', '2026-12-30 08:14:58.933667+00', '2036-12-27 08:14:58.933667+00', 'host=vm&label=label-plain-queue&pid=28012&program=holdfast&started=1798618498847&notes=1', '{-560255402344226895}', NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2026-12-30 08:15:01.736467+00', '2036-12-27 08:15:01.736467+00', '', '{-6942989891066196320,-1261560349432727274}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2026-12-30 08:15:01.134793+00', '2036-12-27 08:15:01.404189+00', '', NULL, '8000009000000001', NULL),
('released', 'free', '63dcd5c5-1ab8-4f47-984b-2dea037a881b:6780920500879230014', '8000001000000001', '2026-12-30 08:14:56.206308+00', '2026-12-30 08:14:56.266753+00', 'host=vm&label=true&pid=27213&program=holdfast&started=1798618496132&notes=1', NULL, NULL, NULL),
('resting', 'resting', 'fddbc5b5-d843-465e-b9ec-35b31f1c25db:7673640202581209220', '8000002000000001', '2026-12-30 08:14:56.524721+00', '2036-12-27 08:14:56.534243+00', 'host=vm&label=nightly&pid=27315&program=holdfast&started=1798618496487&notes=1', NULL, NULL, NULL),
('retried-run', 'free', 'be9ecfa8-ab7b-40bc-b27e-1e2e96666dfe:9176045425098814579', '8000017000000002', '2026-12-30 08:15:11.937113+00', '2026-12-30 08:15:12.065176+00', 'host=vm&label=true&pid=30552&program=holdfast&started=1798618511840&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', '36947e80-216c-4ec9-b97d-2aa1dde7b81d:8916216206652095848', '8000006000000001', '2026-12-30 08:14:57.803232+00', '2036-12-27 08:14:57.803232+00', 'host=vm&label=label-revoked&pid=27708&program=holdfast&started=1798618497765&notes=1', NULL, NULL, NULL),
('right', 'held', '65230526-e61b-425d-ab35-57ecf9c0629a:623976089480510219', '8000000000000001', '2026-12-30 08:15:13.643091+00', '2036-12-27 08:15:13.643091+00', 'host=vm&label=sh&pid=30960&program=holdfast&started=1798618513574&notes=1', '{-5454426331632929299}', NULL, NULL),
('running-run', 'held', '84e8096c-59c9-4402-8930-29cc7269ead1:986742034356002064', '8000013000000001', '2026-12-30 08:15:06.770099+00', '2036-12-27 08:15:06.770099+00', 'host=vm&label=label-running-run&pid=29445&program=holdfast&started=1798618506639&notes=1', NULL, NULL, NULL),
('running-tick', 'held', 'e2d390f2-e345-439a-9ac0-9430b611395d:1815163777235829506', '8000016000000003', '2026-12-30 08:15:11.024453+00', '2036-12-27 08:15:11.024453+00', 'host=vm&label=cat&pid=30307&program=holdfast&started=1798618510921&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', '9fe5c916-c8b2-47f3-8368-2bdf30e079d5:4776096041160302439', '8000011000000001', '2026-12-30 08:15:05.901224+00', '2026-12-30 08:15:05.998073+00', 'host=vm&label=true&pid=29313&program=holdfast&started=1798618505815&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', 'dbe8047f-c1be-4ef5-a86e-b44c5c3b2f23:3788729238825004921', '8000014000000003', '2026-12-30 08:15:08.714473+00', '2026-12-30 08:15:08.78732+00', 'host=vm&label=true&pid=29747&program=holdfast&started=1798618508387&notes=1', NULL, NULL, NULL),
('writer', 'held', 'd38acec3-2af1-41d1-8ac4-4cd6e2a4b2b6:2047781688585595613', '8000008000000001', '2026-12-30 08:15:00.838359+00', '2036-12-27 08:15:00.838359+00', 'kind=write&host=vm&label=label-writer&pid=28455&program=holdfast&started=1798618500780&notes=1', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', 'f3814863-7ccc-4c6d-accc-50cb765d1a12:103773962625334109', '8000004000000001', '2026-12-30 08:14:57.167559+00', '2036-12-27 08:14:57.167559+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=27533&program=holdfast&started=1798618497127&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2026-12-30 08:14:55.676654+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('3572216528403005947', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '8', 'cc89d8da-9bad-4c70-bde9-13cf0707f0cd:5351879676111170738', '2026-12-30 08:15:28.884683+00', 'mutex', 'false', '2026-12-30 08:15:13.867491+00', 'host=vm&label=true&pid=31015&program=holdfast&started=1798618513760&notes=1', '0', '0'),
('3823240487063253355', 'read-queue', '5', '9201d7ad-f66d-4b08-9b34-36ef1c0c4051:6644068374775676734', '2026-12-30 08:15:22.532616+00', 'read', 'true', '2026-12-30 08:15:02.55536+00', 'host=vm&label=label-read-queue&pid=28770&program=holdfast&started=1798618502493&notes=1', '0', '0'),
('4555477713896599602', 'read-queue', '4', '4a94601a-56dd-44b1-a828-093cd94a6b2f:5956029383863902594', '2026-12-30 08:15:22.952366+00', 'write', 'false', '2026-12-30 08:15:02.000579+00', 'host=vm&label=label-read-queue&pid=28690&program=holdfast&started=1798618501914&notes=1', '0', '0'),
('4636776210853417064', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '78d393f3-e26f-4920-baed-1d434ccd3bfb:5975964442133193747', '2026-12-30 08:15:28.991198+00', 'mutex', 'false', '2026-12-30 08:15:13.973929+00', 'host=vm&label=true&pid=30954&program=holdfast&started=1798618513794&notes=1', '0', '0'),
('5455328009217195840', 'permit-queue', '6', 'c8a2050a-1efb-4516-a1bf-e096e4298c71:4061461919256937228', '2026-12-30 08:15:22.886143+00', 'permit', 'false', '2026-12-30 08:15:03.901195+00', 'host=vm&label=label-permit-queue&pid=29069&program=holdfast&started=1798618503805&notes=1', '3', '3'),
('7793352200174459076', 'mutex-queue', '1', '1607b72f-1d9a-4e6c-8c77-ff4a284001d8:2379778816006135984', '2026-12-30 08:15:23.443299+00', 'mutex', 'false', '2026-12-30 08:14:58.46677+00', 'host=vm&label=label-mutex-queue&pid=27888&program=holdfast&started=1798618498421&notes=1', '0', '0'),
('8317435787942004475', 'mutex-queue', '2', '73da0e8e-2ede-4cef-9e6c-31ad2be3db2b:964990328731889737', '2026-12-30 08:15:22.687342+00', 'mutex', 'false', '2026-12-30 08:14:58.709162+00', 'host=vm&label=label-mutex-queue&pid=27952&program=holdfast&started=1798618498656&notes=1', '0', '0'),
('8440005405850624604', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '515f08d3-3edf-41d8-95a8-1df2d56c07bb:8240203320207711235', '2026-12-30 08:15:26.231136+00', 'mutex', 'false', '2026-12-30 08:14:59.196181+00', 'host=vm&label=label-plain-queue&pid=28048&program=holdfast&started=1798618499148&notes=1', '0', '0'),
('9219859966007651472', 'permit-queue', '7', '5d6eff51-3ca3-4461-a799-53eab36df7a8:3150506576362322013', '2026-12-30 08:15:22.479943+00', 'permit', 'false', '2026-12-30 08:15:04.510361+00', 'host=vm&label=label-permit-queue&pid=29192&program=holdfast&started=1798618504444&notes=1', '1', '3');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('2058453779020861077', 'permits', 'revoked', 'd45280a9-ad9f-4c9c-9ad2-7f0a8bebc373:3815380090734314212', '8000010000000003', '2026-12-30 08:15:03.101054+00', '2036-12-27 08:15:03.101054+00', 'host=vm&label=label-permits&pid=28910&program=holdfast&started=1798618503029&notes=1', '1'),
('3800948258231875713', 'permit-queue', 'held', '9c8de85d-9c48-4770-ac29-6469c936ed87:5230648480931548907', '8000000000000001', '2026-12-30 08:15:03.496128+00', '2036-12-27 08:15:03.496128+00', 'host=vm&label=label-permit-queue&pid=29011&program=holdfast&started=1798618503426&notes=1', '1'),
('4380600029010205738', 'readers', 'revoked', '15698172-b740-48a7-bdd6-ef00848a8a4c:7918699394527645820', '8000009000000003', '2026-12-30 08:15:01.404189+00', '2036-12-27 08:15:01.404189+00', 'host=vm&label=label-readers&pid=28587&program=holdfast&started=1798618501364&notes=1', '0'),
('4507924151788984364', 'permits', 'held', 'b904dbbf-e8a0-4c31-819c-1d3bf7754c21:5780254660376113346', '8000010000000002', '2026-12-30 08:15:02.916778+00', '2036-12-27 08:15:02.916778+00', 'host=vm&label=label-permits&pid=28881&program=holdfast&started=1798618502884&notes=1', '2'),
('5314833861911141476', 'readers', 'held', '283c2b28-8527-4e2e-b248-ef22bf886c00:5574389675757780715', '8000009000000002', '2026-12-30 08:15:01.244822+00', '2036-12-27 08:15:01.244822+00', 'host=vm&label=label-readers&pid=28546&program=holdfast&started=1798618501200&notes=1', '0'),
('6074704476022032662', 'read-queue', 'held', '6d349eb8-7fef-4013-b503-16a526999322:2033809993452227013', '8000000000000001', '2026-12-30 08:15:01.736467+00', '2036-12-27 08:15:01.736467+00', 'host=vm&label=label-read-queue&pid=28653&program=holdfast&started=1798618501700&notes=1', '0'),
('7628231458716355267', 'readers', 'held', 'a1073cd1-47ee-4e5e-a415-cddf74810b45:4171814950555225406', '8000009000000001', '2026-12-30 08:15:01.134793+00', '2036-12-27 08:15:01.134793+00', 'host=vm&label=label-readers&pid=28515&program=holdfast&started=1798618501096&notes=1', '0'),
('8589413675741347773', 'permits', 'held', 'd64ac49b-c415-4bf1-92c3-97d3b63e968e:4510982895683911142', '8000010000000001', '2026-12-30 08:15:02.798561+00', '2036-12-27 08:15:02.798561+00', 'host=vm&label=label-permits&pid=28838&program=holdfast&started=1798618502755&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('failed-run', '1798618506366311', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":29368,"period_ns":86400000000000,"outcome":"failed","took_ns":50625661,"program":"false","started":"2026-12-30T08:15:06.366Z","ran_ns":50589513}', '2026-12-30 08:15:06.429547+00', '2027-01-07 08:15:06.429466+00'),
('failed-tick', '1798618509322359', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":30027,"period_ns":31536000000000000,"outcome":"failed","took_ns":46715831,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":268440469,"started":"2026-12-30T08:15:09.845Z","ran_ns":46648596,"success":"2026-12-30T08:15:09.375Z","earlier":[{"token":8000015000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:09.568Z","ran_ns":61754331,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:09.322Z","ran_ns":53915458,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-30 08:15:09.899022+00', '2028-03-29 08:15:09.898923+00'),
('holdfast:waits:65230526', '1798618516860581', '{"kind":"waits","waits":[{"id":"cc89d8da-9bad-1","client":"cc89d8da","host":"vm","pid":31015,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798618513857,"written_ms":1798618517867,"holds":["51f86c5c0a9ce429"],"seen":"a5668aa8c369e2a5"}]}', '2026-12-30 08:15:17.889546+00', '2026-12-30 08:16:17.889516+00'),
('holdfast:waits:a79598c3', '1798618516957423', '{"kind":"waits","waits":[{"id":"78d393f3-e26f-1","client":"78d393f3","host":"vm","pid":30954,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798618513954,"written_ms":1798618516994,"holds":["8da67ecd5f5314d1"],"seen":"a5668aa8c369e2a5"}]}', '2026-12-30 08:15:17.000823+00', '2026-12-30 08:16:17.000756+00'),
('latch', '1798618506960554', '{"kind":"latch","count":2,"round":7444338032678710,"updates":"ABpylgQGlzYABSwHDuPmtw=="}', '2026-12-30 08:15:07.068203+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":28362}', '2026-12-30 08:15:00.560761+00', '2026-12-30 09:15:00.560761+00'),
('opened-latch', '1798618507239436', '{"kind":"latch","round":667137800411118,"updates":"AAJewh+cF+4AAIwA5bbicg=="}', '2026-12-30 08:15:07.395139+00', '2026-12-30 09:15:07.395037+00'),
('retried-run', '1798618511628441', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":30552,"period_ns":86400000000000,"outcome":"succeeded","took_ns":78548956,"program":"true","retries":1,"delay_ns":321687393,"started":"2026-12-30T08:15:11.961Z","ran_ns":78515694,"earlier":[{"token":8000017000000001,"host":"vm","started":"2026-12-30T08:15:11.628Z","ran_ns":84805147,"outcome":"failed","text":"exit code 1"}]}', '2026-12-30 08:15:12.058831+00', '2027-01-07 08:15:12.058712+00'),
('running-run', '1798618506784563', '{"kind":"once","token":8000013000000001,"host":"vm","pid":29445,"period_ns":86400000000000,"took_ns":53098289,"program":"cat","started":"2026-12-30T08:15:06.784Z"}', '2026-12-30 08:15:06.851412+00', '2027-01-07 08:15:06.851353+00'),
('running-tick', '1798618510519723', '{"kind":"once","token":8000016000000003,"host":"vm","pid":30307,"period_ns":31536000000000000,"took_ns":76045291,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":226513136,"started":"2026-12-30T08:15:11.038Z","success":"2026-12-30T08:15:10.558Z","earlier":[{"token":8000016000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:10.799Z","ran_ns":42990650,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:10.519Z","ran_ns":39252242,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-30 08:15:11.18033+00', '2028-03-29 08:15:11.180154+00'),
('succeeded-run', '1798618505913817', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":29313,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":34325840,"program":"true","started":"2026-12-30T08:15:05.913Z","ran_ns":33359231}', '2026-12-30 08:15:05.995585+00', '2028-01-07 08:15:05.995411+00'),
('succeeded-tick', '1798618507678812', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":29747,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":38777313,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":844963517,"started":"2026-12-30T08:15:08.731Z","ran_ns":38744471,"success":"2026-12-30T08:15:07.718Z","earlier":[{"token":8000014000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:07.878Z","ran_ns":85300384,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-30T08:15:07.678Z","ran_ns":40224091,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-30 08:15:08.784947+00', '2028-03-29 08:15:08.784912+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
