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
('adopted', 'held', '6078425e-85e6-4cb0-8d37-329ee434aa87:3333798779138662014', '8000019000000001', '2026-12-28 21:41:28.97727+00', '2036-12-25 21:41:28.988616+00', 'detached=true&host=vm&label=deploy&pid=8852&program=holdfast&started=1798494088941&notes=1', NULL, NULL, NULL),
('detached', 'held', '051e3f20-5d69-4d92-b277-79a07179db03:3812105547392384247', '8000018000000001', '2026-12-28 21:41:28.672538+00', '2036-12-25 21:41:28.742733+00', 'detached=true&host=vm&label=deploy&pid=8773&program=holdfast&started=1798494088604&notes=1', NULL, NULL, NULL),
('failed-run', 'free', 'f788889d-3716-427a-889c-9b8014f950dd:5910394510411930566', '8000012000000001', '2026-12-28 21:41:22.88546+00', '2026-12-28 21:41:22.915569+00', 'host=vm&label=false&pid=7341&program=holdfast&started=1798494082828&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', 'e76473b7-c44b-4964-bfbb-eff8e4818399:4354853843067026809', '8000015000000003', '2026-12-28 21:41:26.033653+00', '2026-12-28 21:41:26.228599+00', 'host=vm&label=false&pid=8144&program=holdfast&started=1798494085955&notes=1', NULL, NULL, NULL),
('held', 'held', '3eec1e70-61e2-4dd3-87e9-cb3de07a5411:8688194901509792209', '8000003000000001', '2026-12-28 21:41:14.674968+00', '2036-12-25 21:41:14.674968+00', 'host=vm&label=label-held&pid=5172&program=holdfast&started=1798494074590&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', 'c96eddb0-09e8-4a40-a8dc-ed6bc55139bd:7564110314992734437', '8000005000000001', '2026-12-28 21:41:15.312099+00', '2036-12-25 21:41:15.312099+00', 'host=vm&label=label-jobs%2F100%25&pid=5347&program=holdfast&started=1798494075268&notes=1', NULL, NULL, NULL),
('leader', 'held', '676713f3-a6f2-4285-bd35-4cf5f9f034de:6344609318952965589', '8000007000000001', '2026-12-28 21:41:18.146699+00', '2036-12-25 21:41:18.146699+00', 'host=vm&label=cat&pid=6114&program=holdfast&started=1798494078082&notes=1', NULL, NULL, NULL),
('left', 'held', '7912f446-6b0d-4c7b-88e0-cf978e211648:2785520982638805666', '8000000000000001', '2026-12-28 21:41:29.473096+00', '2036-12-25 21:41:29.473096+00', 'host=vm&label=sh&pid=8948&program=holdfast&started=1798494089416&notes=1', '{-1618635419395167251}', NULL, NULL),
('mutex-queue', 'held', '6fcfb061-c434-48a4-948e-bdf6b820b46c:8664275234014512367', '8000000000000001', '2026-12-28 21:41:15.876624+00', '2036-12-25 21:41:15.876624+00', 'host=vm&label=label-mutex-queue&pid=5527&program=holdfast&started=1798494075847&notes=1', '{-4451976282275670765,-6757314099110821923}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2026-12-28 21:41:21.413026+00', '2036-12-25 21:41:21.413026+00', '', '{-6385991841740866099,-8045695668454857333}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2026-12-28 21:41:20.606412+00', '2036-12-25 21:41:20.892531+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', 'cf297151-a252-4566-89c1-2a8905a7c83b:8809943209327568936', '8000000000000001', '2026-12-28 21:41:16.657188+00', '2036-12-25 21:41:16.657188+00', 'host=vm&label=label-plain-queue&pid=5741&program=holdfast&started=1798494076623&notes=1', '{-5991077798950257916}', NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2026-12-28 21:41:19.48715+00', '2036-12-25 21:41:19.48715+00', '', '{-8319565745638065428,-1610081221430910015}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2026-12-28 21:41:18.757912+00', '2036-12-25 21:41:19.090724+00', '', NULL, '8000009000000001', NULL),
('released', 'free', '10c66e03-efbf-4b4c-b2ea-6c65b397ded5:7124672759598027106', '8000001000000001', '2026-12-28 21:41:14.083279+00', '2026-12-28 21:41:14.131904+00', 'host=vm&label=true&pid=5011&program=holdfast&started=1798494074035&notes=1', NULL, NULL, NULL),
('resting', 'resting', '52e839bf-62bf-434d-b039-4354fb662373:157389019453930455', '8000002000000001', '2026-12-28 21:41:14.410215+00', '2036-12-25 21:41:14.414857+00', 'host=vm&label=nightly&pid=5097&program=holdfast&started=1798494074358&notes=1', NULL, NULL, NULL),
('retried-run', 'free', '4b3692a9-a391-4ca6-8f95-96f3255bcdd0:751797940579579329', '8000017000000002', '2026-12-28 21:41:27.915447+00', '2026-12-28 21:41:27.977706+00', 'host=vm&label=true&pid=8618&program=holdfast&started=1798494087765&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', '88a3f118-675c-4d71-b2a9-ea589463354c:4341662891432760939', '8000006000000001', '2026-12-28 21:41:15.610341+00', '2036-12-25 21:41:15.610341+00', 'host=vm&label=label-revoked&pid=5439&program=holdfast&started=1798494075579&notes=1', NULL, NULL, NULL),
('right', 'held', '0836a641-69e3-45a0-9db9-cf6f3771dcfa:8498697284399344085', '8000000000000001', '2026-12-28 21:41:29.604448+00', '2036-12-25 21:41:29.604448+00', 'host=vm&label=sh&pid=8992&program=holdfast&started=1798494089562&notes=1', '{-6263807586743226956}', NULL, NULL),
('running-run', 'held', '975f6954-8d5b-4081-bce4-e0da48613e8f:6609152130068197057', '8000013000000001', '2026-12-28 21:41:23.255671+00', '2036-12-25 21:41:23.255671+00', 'host=vm&label=label-running-run&pid=7432&program=holdfast&started=1798494083171&notes=1', NULL, NULL, NULL),
('running-tick', 'held', '7727bd82-d341-4df2-afd3-1fef86186788:273665816864485140', '8000016000000003', '2026-12-28 21:41:27.105956+00', '2036-12-25 21:41:27.105956+00', 'host=vm&label=cat&pid=8429&program=holdfast&started=1798494087017&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', '304a78f7-a8bc-4991-909e-d9d09062fa14:6085527319945824469', '8000011000000001', '2026-12-28 21:41:22.483814+00', '2026-12-28 21:41:22.53213+00', 'host=vm&label=true&pid=7214&program=holdfast&started=1798494082391&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', '40f7a975-9b54-4b87-aaf4-af100c39f574:500894368265356729', '8000014000000003', '2026-12-28 21:41:24.922798+00', '2026-12-28 21:41:25.020734+00', 'host=vm&label=true&pid=7847&program=holdfast&started=1798494084773&notes=1', NULL, NULL, NULL),
('writer', 'held', '2e908b9e-dd36-4306-aee9-32f0d2f20da4:1128070255975008710', '8000008000000001', '2026-12-28 21:41:18.479913+00', '2036-12-25 21:41:18.479913+00', 'kind=write&host=vm&label=label-writer&pid=6209&program=holdfast&started=1798494078448&notes=1', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', '2adf74c9-08fa-4b97-a99a-77f1787131c7:3710992246193620846', '8000004000000001', '2026-12-28 21:41:15.014346+00', '2036-12-25 21:41:15.014346+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=5258&program=holdfast&started=1798494074978&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2026-12-28 21:41:13.668135+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('2177560234774281974', 'mutex-queue', '1', '4f285be7-fcef-4c48-a5b8-9c862560cfc9:6664489698072556467', '2026-12-28 21:41:39.162718+00', 'mutex', 'false', '2026-12-28 21:41:16.175486+00', 'host=vm&label=label-mutex-queue&pid=5595&program=holdfast&started=1798494076103&notes=1', '0', '0'),
('2315441461493469970', 'read-queue', '4', 'f9a7b39e-0883-4269-a881-a31b4a07f24e:4805995250039974748', '2026-12-28 21:41:38.707706+00', 'write', 'false', '2026-12-28 21:41:19.738328+00', 'host=vm&label=label-read-queue&pid=6551&program=holdfast&started=1798494079683&notes=1', '0', '0'),
('5449446556912064681', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '8', 'e70d1528-ab09-4a71-bf20-c218f3d5f9fd:4769150900862490126', '2026-12-28 21:41:44.733787+00', 'mutex', 'false', '2026-12-28 21:41:29.729852+00', 'host=vm&label=true&pid=9019&program=holdfast&started=1798494089673&notes=1', '0', '0'),
('5876428113845662087', 'permit-queue', '6', '775de272-dea4-4b44-9da1-e7e465202502:8481784584005708168', '2026-12-28 21:41:38.682997+00', 'permit', 'false', '2026-12-28 21:41:21.713833+00', 'host=vm&label=label-permit-queue&pid=6998&program=holdfast&started=1798494081606&notes=1', '3', '3'),
('6124946311933238723', 'permit-queue', '7', 'a7c00b74-93f4-45c2-bc41-ebda15c99334:7134928190968832312', '2026-12-28 21:41:39.174169+00', 'permit', 'false', '2026-12-28 21:41:22.186988+00', 'host=vm&label=label-permit-queue&pid=7124&program=holdfast&started=1798494082144&notes=1', '1', '3'),
('7812555064519826788', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'fe94bfdd-74e6-43e2-92d9-28f623f228b4:6545886554754722779', '2026-12-28 21:41:43.869314+00', 'mutex', 'false', '2026-12-28 21:41:16.856968+00', 'host=vm&label=label-plain-queue&pid=5804&program=holdfast&started=1798494076821&notes=1', '0', '0'),
('8478131849408897178', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '8d5f21b4-87f1-4955-8821-bd31fef0b17d:563255052587570393', '2026-12-28 21:41:44.786278+00', 'mutex', 'false', '2026-12-28 21:41:29.777977+00', 'host=vm&label=true&pid=8988&program=holdfast&started=1798494089681&notes=1', '0', '0'),
('9203011622870967786', 'read-queue', '5', '320fb475-1748-4cb1-af20-eefa3713e47b:4051977155952833295', '2026-12-28 21:41:39.058783+00', 'read', 'true', '2026-12-28 21:41:20.083879+00', 'host=vm&label=label-read-queue&pid=6617&program=holdfast&started=1798494079975&notes=1', '0', '0'),
('996119366647798948', 'mutex-queue', '2', 'd7297dc1-c8ab-49d8-8756-61bd197e9bd7:3614060294791209965', '2026-12-28 21:41:38.489285+00', 'mutex', 'false', '2026-12-28 21:41:16.509608+00', 'host=vm&label=label-mutex-queue&pid=5693&program=holdfast&started=1798494076463&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('3023929522291301621', 'read-queue', 'held', 'ad54119b-fb27-4cda-884c-bc7c419da6ea:8430535721784642257', '8000000000000001', '2026-12-28 21:41:19.48715+00', '2036-12-25 21:41:19.48715+00', 'host=vm&label=label-read-queue&pid=6512&program=holdfast&started=1798494079451&notes=1', '0'),
('4830308855632270265', 'permits', 'held', '7b88c35b-ba3a-45d1-b938-7606640fda13:9018270798583333885', '8000010000000001', '2026-12-28 21:41:20.606412+00', '2036-12-25 21:41:20.606412+00', 'host=vm&label=label-permits&pid=6743&program=holdfast&started=1798494080507&notes=1', '1'),
('5826306735751245946', 'readers', 'held', '30432505-94b6-4afd-a824-f21b23671700:8862259642629270691', '8000009000000002', '2026-12-28 21:41:18.893189+00', '2036-12-25 21:41:18.893189+00', 'host=vm&label=label-readers&pid=6349&program=holdfast&started=1798494078837&notes=1', '0'),
('6863439070108144994', 'permits', 'revoked', '0f7bff22-801a-4798-a33c-8f9ab8675e86:7657867330105173260', '8000010000000003', '2026-12-28 21:41:20.892531+00', '2036-12-25 21:41:20.892531+00', 'host=vm&label=label-permits&pid=6835&program=holdfast&started=1798494080829&notes=1', '1'),
('7619112324673647336', 'readers', 'revoked', '3f651cfe-9973-4817-9c42-9cfcf2cfc2f2:1949454916348788906', '8000009000000003', '2026-12-28 21:41:19.090724+00', '2036-12-25 21:41:19.090724+00', 'host=vm&label=label-readers&pid=6394&program=holdfast&started=1798494079003&notes=1', '0'),
('7815656782911710569', 'readers', 'held', '1a99074a-de9d-4759-8d9f-7ef37c472596:7739932258706963885', '8000009000000001', '2026-12-28 21:41:18.757912+00', '2036-12-25 21:41:18.757912+00', 'host=vm&label=label-readers&pid=6316&program=holdfast&started=1798494078688&notes=1', '0'),
('8980535938468358586', 'permits', 'held', 'd630bcfa-77f7-4493-b155-61f7104841c1:3180311014411781987', '8000010000000002', '2026-12-28 21:41:20.729722+00', '2036-12-25 21:41:20.729722+00', 'host=vm&label=label-permits&pid=6785&program=holdfast&started=1798494080685&notes=1', '2'),
('954582251198121283', 'permit-queue', 'held', '225aa938-5d88-434d-b7d2-a49f5261fb1e:2503449647212844943', '8000000000000001', '2026-12-28 21:41:21.413026+00', '2036-12-25 21:41:21.413026+00', 'host=vm&label=label-permit-queue&pid=6948&program=holdfast&started=1798494081315&notes=1', '1');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('failed-run', '1798494082894567', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":7341,"period_ns":86400000000000,"outcome":"failed","took_ns":12329277,"started":"2026-12-28T21:41:22.894Z","ran_ns":12286758}', '2026-12-28 21:41:22.912365+00', '2027-01-05 21:41:22.912302+00'),
('failed-tick', '1798494085576869', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":8144,"period_ns":31536000000000000,"outcome":"failed","took_ns":41986941,"schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":216248806,"started":"2026-12-28T21:41:26.049Z","ran_ns":41943119,"success":"2026-12-28T21:41:25.617Z","earlier":[{"token":8000015000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:25.8Z","ran_ns":43166805,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:25.576Z","ran_ns":41488346,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-28 21:41:26.22652+00', '2028-03-27 21:41:26.226212+00'),
('holdfast:waits:0836a641', '1798494092725966', '{"kind":"waits","waits":[{"id":"e70d1528-ab09-1","client":"e70d1528","host":"vm","pid":9019,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798494089723,"written_ms":1798494093744,"holds":["a74bc53d456697d4"],"seen":"665f9ec389f9c8df"}]}', '2026-12-28 21:41:33.745766+00', '2026-12-28 21:42:33.745707+00'),
('holdfast:waits:7912f446', '1798494092772448', '{"kind":"waits","waits":[{"id":"8d5f21b4-87f1-1","client":"8d5f21b4","host":"vm","pid":8988,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798494089770,"written_ms":1798494092791,"holds":["41f67690b2a2481b"],"seen":"665f9ec389f9c8df"}]}', '2026-12-28 21:41:32.793355+00', '2026-12-28 21:42:32.793314+00'),
('latch', '1798494083452567', '{"kind":"latch","count":2,"round":7256553294542040,"updates":"ABnHy/lqNNgAC9BlLqM2iQ=="}', '2026-12-28 21:41:23.646652+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":6114}', '2026-12-28 21:41:18.154423+00', '2026-12-28 22:41:18.154423+00'),
('opened-latch', '1798494083797573', '{"kind":"latch","round":7197906514226057,"updates":"ABmSdTToK4kACDFWX4SYcg=="}', '2026-12-28 21:41:23.928356+00', '2026-12-28 22:41:23.928226+00'),
('retried-run', '1798494087656903', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":8618,"period_ns":86400000000000,"outcome":"succeeded","took_ns":22451155,"retries":1,"delay_ns":269896772,"started":"2026-12-28T21:41:27.935Z","ran_ns":22397003,"earlier":[{"token":8000017000000001,"host":"vm","started":"2026-12-28T21:41:27.656Z","ran_ns":20327712,"outcome":"failed","text":"exit code 1"}]}', '2026-12-28 21:41:27.970612+00', '2027-01-05 21:41:27.970573+00'),
('running-run', '1798494083266884', '{"kind":"once","token":8000013000000001,"host":"vm","pid":7432,"period_ns":86400000000000,"started":"2026-12-28T21:41:23.266Z"}', '2026-12-28 21:41:23.269307+00', '2027-01-05 21:41:23.269307+00'),
('running-tick', '1798494086686245', '{"kind":"once","token":8000016000000003,"host":"vm","pid":8429,"period_ns":31536000000000000,"schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":181099777,"started":"2026-12-28T21:41:27.112Z","success":"2026-12-28T21:41:26.742Z","earlier":[{"token":8000016000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:26.878Z","ran_ns":27755235,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:26.686Z","ran_ns":56307565,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-28 21:41:27.113758+00', '2028-03-27 21:41:27.113695+00'),
('succeeded-run', '1798494082500925', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":7214,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":21556026,"started":"2026-12-28T21:41:22.5Z","ran_ns":21504129}', '2026-12-28 21:41:22.53076+00', '2028-01-05 21:41:22.530722+00'),
('succeeded-tick', '1798494084216432', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":7847,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":61251029,"schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":298680005,"started":"2026-12-28T21:41:24.941Z","ran_ns":61003234,"success":"2026-12-28T21:41:24.258Z","earlier":[{"token":8000014000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:24.534Z","ran_ns":28757706,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-28T21:41:24.216Z","ran_ns":42158944,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-28 21:41:25.015486+00', '2028-03-27 21:41:25.01546+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
