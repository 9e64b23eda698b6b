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
('adopted', 'held', '975e1d78-54e4-420c-9891-dd27098de9a7:2359107005493989324', '8000021000000001', '2027-01-05 03:54:49.366294+00', '2037-01-02 03:54:49.383055+00', 'detached=true&host=vm&label=deploy&pid=29699&program=holdfast&started=1799121289342&notes=1', NULL, NULL, NULL),
('depot/repaired', 'free', 'a58e2cd1-6925-4477-91b6-7323e3a73f88:8616383424461982919', '8000000000000002', '2027-01-05 03:54:40.426031+00', '2027-01-05 03:54:40.449038+00', 'host=vm&label=manual+run&pid=28089&program=holdfast&started=1799121280409&notes=1', NULL, NULL, NULL),
('depot/waiting', 'held', 'aa2b330b-377d-48bf-bfa4-8fa55c040a9e:9083546426844362690', '8000018000000001', '2027-01-05 03:54:40.565805+00', '2037-01-02 03:54:40.565805+00', 'host=vm&label=label-depot%2Fwaiting&pid=28122&program=holdfast&started=1799121280557&notes=1', '{-6947649408671336926}', NULL, NULL),
('detached', 'held', '4a244979-5c64-4004-8b15-2adbe1d59a1b:4949340957538422659', '8000020000000001', '2027-01-05 03:54:49.225661+00', '2037-01-02 03:54:49.232993+00', 'detached=true&host=vm&label=deploy&pid=29640&program=holdfast&started=1799121289197&notes=1', NULL, NULL, NULL),
('failed-run', 'free', '63abce6b-29ba-45a8-89af-0d60e6aeee87:102896521720022536', '8000012000000001', '2027-01-05 03:54:33.826346+00', '2027-01-05 03:54:33.84725+00', 'host=vm&label=false&pid=26906&program=holdfast&started=1799121273810&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', 'f4edffdf-1f4b-4d75-a88e-22d2826af1d3:3563560815283847512', '8000015000000003', '2027-01-05 03:54:34.812567+00', '2027-01-05 03:54:34.834977+00', 'host=vm&label=false&pid=27214&program=holdfast&started=1799121274802&notes=1', NULL, NULL, NULL),
('held', 'held', '58cbfd68-dc0e-45a4-ac5c-9ad21830cd94:6596465153493839400', '8000003000000001', '2027-01-05 03:54:28.898337+00', '2037-01-02 03:54:28.898337+00', 'host=vm&label=label-held&pid=25780&program=holdfast&started=1799121268888&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', '997e66ba-d62f-4389-bb50-3b0b017607e1:5417599015473549561', '8000005000000001', '2027-01-05 03:54:29.123533+00', '2037-01-02 03:54:29.123533+00', 'host=vm&label=label-jobs%2F100%25&pid=25865&program=holdfast&started=1799121269113&notes=1', NULL, NULL, NULL),
('leader', 'held', '23eebdd0-ed2b-4322-9d01-e0ba0faca28f:8439611590880332109', '8000007000000001', '2027-01-05 03:54:31.477225+00', '2037-01-02 03:54:31.477225+00', 'host=vm&label=cat&pid=26297&program=holdfast&started=1799121271460&notes=1', NULL, NULL, NULL),
('left', 'held', 'ee364c47-ce1f-4de6-82ca-0680d900b1a1:3564344281367947471', '8000000000000001', '2027-01-05 03:54:49.52046+00', '2037-01-02 03:54:49.52046+00', 'host=vm&label=sh&pid=29747&program=holdfast&started=1799121289508&notes=1', '{-3549181978775198193}', NULL, NULL),
('mutex-queue', 'held', '315c34cc-675d-4135-aa60-d61e0101982a:8036329558437609526', '8000000000000001', '2027-01-05 03:54:29.406593+00', '2037-01-02 03:54:29.406593+00', 'host=vm&label=label-mutex-queue&pid=25948&program=holdfast&started=1799121269391&notes=1', '{-5334013695594628722,-2114278634287128620}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2027-01-05 03:54:33.037515+00', '2037-01-02 03:54:33.037515+00', '', '{-8694290651120241120,-5449663079152076515}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2027-01-05 03:54:32.738094+00', '2037-01-02 03:54:32.851035+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', '0837948e-2313-416f-9713-8756f959ee0f:6391921069661705514', '8000000000000001', '2027-01-05 03:54:30.195897+00', '2037-01-02 03:54:30.195897+00', 'host=vm&label=label-plain-queue&pid=26078&program=holdfast&started=1799121270181&notes=1', '{-2188577423611801844}', NULL, NULL),
('private-agent', 'held', '1691d871-b151-8880-a9c3-7b88f5d9f268:3783990712666831207', '8000019000000001', '2027-01-05 03:54:46.913333+00', '2037-01-02 03:54:46.913333+00', 'host=vm&label=&pid=4242&program=caller&started=1799121286897&notes=1', NULL, NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2027-01-05 03:54:32.049213+00', '2037-01-02 03:54:32.049213+00', '', '{-6981152250848718069,-987117538024847152}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2027-01-05 03:54:31.763285+00', '2037-01-02 03:54:31.882528+00', '', NULL, '8000009000000001', NULL),
('released', 'free', '877c8bc1-7de7-4ab9-8b10-372e39a98448:1648368674799558948', '8000001000000001', '2027-01-05 03:54:28.692789+00', '2027-01-05 03:54:28.705042+00', 'host=vm&label=true&pid=25697&program=holdfast&started=1799121268678&notes=1', NULL, NULL, NULL),
('resting', 'resting', '015b62b6-1ea9-481b-b68d-a85d19e5afbe:7043856054981339144', '8000002000000001', '2027-01-05 03:54:28.805243+00', '2037-01-02 03:54:28.809524+00', 'host=vm&label=nightly&pid=25736&program=holdfast&started=1799121268790&notes=1', NULL, NULL, NULL),
('retried-run', 'free', '926bdddd-15a8-43f4-bc2e-07f7182a101c:4674857462753320807', '8000017000000002', '2027-01-05 03:54:35.35976+00', '2027-01-05 03:54:35.375406+00', 'host=vm&label=true&pid=27364&program=holdfast&started=1799121275338&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', '08d4ea10-2407-47c7-bcad-a49bfe0b321c:9073363495539815480', '8000006000000001', '2027-01-05 03:54:29.250531+00', '2037-01-02 03:54:29.250531+00', 'host=vm&label=label-revoked&pid=25915&program=holdfast&started=1799121269236&notes=1', NULL, NULL, NULL),
('right', 'held', 'cff8c693-83cb-4a8f-b9bf-df4e0e2154f0:6101653099351406072', '8000000000000001', '2027-01-05 03:54:49.580751+00', '2037-01-02 03:54:49.580751+00', 'host=vm&label=sh&pid=29768&program=holdfast&started=1799121289565&notes=1', '{-1546833548157407412}', NULL, NULL),
('running-run', 'held', '65567712-3ec4-4f94-87af-9475e8bc54d6:6398563117861949573', '8000013000000001', '2027-01-05 03:54:33.94618+00', '2037-01-02 03:54:33.94618+00', 'host=vm&label=label-running-run&pid=26945&program=holdfast&started=1799121273933&notes=1', NULL, NULL, NULL),
('running-tick', 'held', '54262255-ad01-4fff-a998-abb07eca713f:6576962906991942434', '8000016000000003', '2027-01-05 03:54:35.119444+00', '2037-01-02 03:54:35.119444+00', 'host=vm&label=cat&pid=27298&program=holdfast&started=1799121275103&notes=1', NULL, NULL, NULL),
('shared-agent', 'held', 'f3d9aeb8-feb6-8a82-9aa1-624eb6a94df7:2978520181593107187', '8000000000000001', '2027-01-05 03:54:46.948756+00', '2037-01-02 03:54:46.948756+00', 'host=vm&label=&pid=28969&program=agent+agent&started=1799121286933&notes=1', NULL, NULL, NULL),
('shop/overlapping', 'free', '82aa77d9-dad3-4f95-93e0-de84422aaead:3286715292572044482', '8000000000000001', '2027-01-05 03:54:40.022126+00', '2027-01-05 03:54:40.060815+00', 'host=vm&label=&pid=27520&program=holdfast&started=1799121276312&notes=1', NULL, NULL, NULL),
('shop/paused', 'free', '120e6a8f-235e-43e2-ae30-7bea3ad7bf70:2517068926197031743', '8000000000000002', '2027-01-05 03:54:36.039146+00', '2027-01-05 03:54:36.0568+00', 'host=vm&label=manual+run&pid=27472&program=holdfast&started=1799121276020&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', '1d4abc82-4f6b-49fa-beb8-6c924d6b8b27:4790169442979854946', '8000011000000001', '2027-01-05 03:54:33.695872+00', '2027-01-05 03:54:33.717114+00', 'host=vm&label=true&pid=26858&program=holdfast&started=1799121273679&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', 'ad43115f-235e-406d-9b47-009c8c53a796:6367913123443044553', '8000014000000003', '2027-01-05 03:54:34.477098+00', '2027-01-05 03:54:34.495542+00', 'host=vm&label=true&pid=27131&program=holdfast&started=1799121274460&notes=1', NULL, NULL, NULL),
('writer', 'held', '66b8730f-694b-47cd-91ea-b0f7166a402a:6152384604905785164', '8000008000000001', '2027-01-05 03:54:31.625371+00', '2037-01-02 03:54:31.625371+00', 'kind=write&host=vm&label=label-writer&pid=26352&program=holdfast&started=1799121271609&notes=1', NULL, NULL, NULL),
(E'\\00227042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '2027-01-05 03:54:49.684587+00', '2037-01-02 03:55:49.578862+00', '', NULL, NULL, NULL),
(E'\\002360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '2027-01-05 03:54:49.647992+00', '2037-01-02 03:55:49.516681+00', '', NULL, NULL, NULL),
(E'\\00259d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '2027-01-05 03:54:42.22488+00', '2037-01-02 03:55:40.564957+00', '', NULL, NULL, NULL),
(E'\\0028347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '2027-01-05 03:54:30.288404+00', '2037-01-02 03:55:30.195091+00', '', NULL, NULL, NULL),
(E'\\0029953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '2027-01-05 03:54:29.544888+00', '2037-01-02 03:55:29.406679+00', '', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', '40640fe3-0e80-4f06-8bab-bcd9538d5be2:7079283316060585472', '8000004000000001', '2027-01-05 03:54:29.023177+00', '2037-01-02 03:54:29.023177+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=25823&program=holdfast&started=1799121269010&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2027-01-05 03:54:28.57118+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('3401580866940955679', 'mutex-queue', '2', 'b281ebf8-7de1-4d13-ad4d-dfb3523bc011:5639171523694858194', '2027-01-05 03:54:57.894907+00', 'mutex', 'false', '2027-01-05 03:54:29.906173+00', 'host=vm&label=label-mutex-queue&pid=26027&program=holdfast&started=1799121269878&notes=1', '0', '0'),
('3712613959399736851', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '9', 'f4763af1-dab0-4748-930b-3d9562707877:742174559035585643', '2027-01-05 03:55:00.64539+00', 'mutex', 'false', '2027-01-05 03:54:49.644185+00', 'host=vm&label=true&pid=29790&program=holdfast&started=1799121289616&notes=1', '0', '0'),
('4075721185794675888', 'read-queue', '5', 'a4689dc8-cba8-4960-b6d8-45bd5f8d90c6:7538797922008558896', '2027-01-05 03:54:57.624342+00', 'read', 'true', '2027-01-05 03:54:32.635008+00', 'host=vm&label=label-read-queue&pid=26612&program=holdfast&started=1799121272600&notes=1', '0', '0'),
('4163409670497903692', 'permit-queue', '7', '9c2e9fb5-3078-4268-a2c3-2b0be995f1cd:7076602077713261693', '2027-01-05 03:54:57.309955+00', 'permit', 'false', '2027-01-05 03:54:33.323195+00', 'host=vm&label=label-permit-queue&pid=26799&program=holdfast&started=1799121273297&notes=1', '1', '3'),
('5350190163315891090', 'mutex-queue', '1', 'abb1b5b5-5db7-4405-9218-a9f7764c9d32:4375625420075168019', '2027-01-05 03:54:57.521545+00', 'mutex', 'false', '2027-01-05 03:54:29.530549+00', 'host=vm&label=label-mutex-queue&pid=25979&program=holdfast&started=1799121269508&notes=1', '0', '0'),
('6582443190820744727', 'read-queue', '4', 'b7476c41-3ac9-4ab8-8632-e0ebdfac5826:5925186455562716823', '2027-01-05 03:54:57.17072+00', 'write', 'false', '2027-01-05 03:54:32.178503+00', 'host=vm&label=label-read-queue&pid=26560&program=holdfast&started=1799121272156&notes=1', '0', '0'),
('6726770354555768751', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'd3d060c0-fae8-48ec-b0ea-591adb606af6:8267503463128115477', '2027-01-05 03:55:01.312229+00', 'mutex', 'false', '2027-01-05 03:54:30.289592+00', 'host=vm&label=label-plain-queue&pid=26107&program=holdfast&started=1799121270271&notes=1', '0', '0'),
('8052804735858875019', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '10', '883f6a7a-84d3-48f9-a09d-a812dfcf6ecb:6992695009205113227', '2027-01-05 03:55:00.683991+00', 'mutex', 'false', '2027-01-05 03:54:49.681901+00', 'host=vm&label=true&pid=29766&program=holdfast&started=1799121289639&notes=1', '0', '0'),
('8519859875258736695', 'permit-queue', '6', 'a2938472-c209-4ff7-a0cd-0d01e0a6e02b:486444675151709998', '2027-01-05 03:54:57.154798+00', 'permit', 'false', '2027-01-05 03:54:33.170605+00', 'host=vm&label=label-permit-queue&pid=26766&program=holdfast&started=1799121273146&notes=1', '3', '3');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('1344564938073198249', 'permits', 'held', 'ea802c00-f588-479b-b844-e1dea7c61b34:6725003832034239281', '8000010000000002', '2027-01-05 03:54:32.793406+00', '2037-01-02 03:54:32.793406+00', 'host=vm&label=label-permits&pid=26673&program=holdfast&started=1799121272773&notes=1', '2'),
('2899178269387604074', 'permits', 'revoked', 'f6465c61-f230-41f7-9fa0-c51ae4793af4:4520873767801642248', '8000010000000003', '2027-01-05 03:54:32.851035+00', '2037-01-02 03:54:32.851035+00', 'host=vm&label=label-permits&pid=26697&program=holdfast&started=1799121272835&notes=1', '1'),
('3668455226068696209', 'permits', 'held', 'b76f53d3-097a-4069-b3f7-bb10dee2bbbc:363320771727704276', '8000010000000001', '2027-01-05 03:54:32.738094+00', '2037-01-02 03:54:32.738094+00', 'host=vm&label=label-permits&pid=26651&program=holdfast&started=1799121272722&notes=1', '1'),
('4292498594986689290', 'readers', 'held', '3634c2fd-c5ae-4e04-8bea-94a0b903a493:5126919492043407224', '8000009000000002', '2027-01-05 03:54:31.835037+00', '2037-01-02 03:54:31.835037+00', 'host=vm&label=label-readers&pid=26427&program=holdfast&started=1799121271816&notes=1', '0'),
('484826145086370812', 'permit-queue', 'held', '6b15e349-165b-4407-a934-0bd2743a6a19:4479669809582406355', '8000000000000001', '2027-01-05 03:54:33.037515+00', '2037-01-02 03:54:33.037515+00', 'host=vm&label=label-permit-queue&pid=26737&program=holdfast&started=1799121273016&notes=1', '1'),
('6381470049290134232', 'readers', 'held', 'd676cc77-8d7c-467d-8c3f-a9366ae3813d:5635674123338054916', '8000009000000001', '2027-01-05 03:54:31.763285+00', '2037-01-02 03:54:31.763285+00', 'host=vm&label=label-readers&pid=26405&program=holdfast&started=1799121271744&notes=1', '0'),
('7757009008006487878', 'readers', 'revoked', 'b4bfe1c1-07f8-4740-bceb-711fdc439f67:5333543061633116292', '8000009000000003', '2027-01-05 03:54:31.882528+00', '2037-01-02 03:54:31.882528+00', 'host=vm&label=label-readers&pid=26453&program=holdfast&started=1799121271867&notes=1', '0'),
('868966068142129311', 'read-queue', 'held', 'b370325e-de6b-489f-91cc-289a8ab354de:1198284830073800308', '8000000000000001', '2027-01-05 03:54:32.049213+00', '2037-01-02 03:54:32.049213+00', 'host=vm&label=label-read-queue&pid=26511&program=holdfast&started=1799121272037&notes=1', '0');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('depot/repaired', '1799121280284092', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":28089,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":19000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":135477233,"started":"2027-01-05T03:54:40.428Z","ran_ns":13836076,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-05T03:54:40.284Z","ran_ns":21213960,"outcome":"failed","text":"exit code 1"}]}', '2027-01-05 03:54:40.448191+00', '2028-04-04 03:54:40.448143+00'),
('depot/waiting', '1799121280212056', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":27991,"period_ns":31536000000000000,"outcome":"failed","took_ns":11315787,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-05T03:54:40.212Z","ran_ns":11279483}', '2027-01-05 03:54:40.226965+00', '2028-04-04 03:54:40.226935+00'),
('failed-run', '1799121273831041', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":26906,"period_ns":86400000000000,"outcome":"failed","took_ns":12688365,"program":"false","started":"2027-01-05T03:54:33.831Z","ran_ns":12653363}', '2027-01-05 03:54:33.846062+00', '2027-01-13 03:54:33.846029+00'),
('failed-tick', '1799121274710580', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":27214,"period_ns":31536000000000000,"outcome":"failed","took_ns":18300926,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":43901907,"started":"2027-01-05T03:54:34.814Z","ran_ns":18280966,"success":"2027-01-05T03:54:34.72Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-05T03:54:34.767Z","ran_ns":12961011,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-05T03:54:34.71Z","ran_ns":10585368,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-05 03:54:34.834702+00', '2028-04-04 03:54:34.834675+00'),
('holdfast:group:depot', '1799121280637947', '{"kind":"group","group":{"replicas":[{"id":"NNCVC2BGGMIW","host":"vm","pid":28145,"version":"(devel)","started":"2027-01-05T03:54:40.621Z","seen":"2027-01-05T03:54:40.947Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-05T03:54:40.941Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-05T03:54:40.637Z","dropped":"2027-01-05T03:54:40.941Z"}],"changes":1799121280637001}}', '2027-01-05 03:54:40.947666+00', '2027-04-05 03:54:40.947649+00'),
('holdfast:group:mill', '1799121285774789', '{"kind":"group","group":{"replicas":[{"id":"MDBBMOYJ63YH","host":"vm","pid":28760,"version":"(devel)","started":"2027-01-05T03:54:45.738Z","seen":"2027-01-05T03:54:46.319Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-05T03:54:46.253Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-05T03:54:46.154Z","dropped":"2027-01-05T03:54:46.253Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-05T03:54:46.117Z","dropped":"2027-01-05T03:54:46.154Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-05T03:54:45.774Z","dropped":"2027-01-05T03:54:46.117Z"}],"changes":1799121285774005}}', '2027-01-05 03:54:46.319717+00', '2027-04-05 03:54:46.319689+00'),
('holdfast:group:shop', '1799121275495461', '{"kind":"group","group":{"replicas":[{"id":"WGNNWTFWPID6","host":"vm","pid":27520,"version":"(devel)","started":"2027-01-05T03:54:36.311Z","seen":"2027-01-05T03:54:40.093Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-05T03:54:36.331Z","stopped":"2027-01-05T03:54:40.093Z"},{"digest":"d280c04946e02133","loaded":"2027-01-05T03:54:35.495Z","stopped":"2027-01-05T03:54:35.773Z"}],"changes":1799121275495002}}', '2027-01-05 03:54:40.094267+00', '2027-04-05 03:54:40.094193+00'),
('holdfast:job:depot/removed', '1799121280657620', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:54:40.657Z","since":"2027-01-05T03:54:40.657Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-05T03:54:40.953Z"}}', '2027-01-05 03:54:40.953906+00', '2027-09-28 22:00:00.000867+00'),
('holdfast:job:depot/repaired', '1799121280443646', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:54:40.946Z","since":"2027-01-05T03:54:40.655Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:54:40.441Z","ran_ns":1660917,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-05T03:54:40.442660917Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '2027-01-05 03:54:40.946769+00', '2027-09-28 22:00:00.000749+00'),
('holdfast:job:depot/waiting', '1799121280652856', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:54:40.944Z","since":"2027-01-05T03:54:40.652Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-05T03:54:40.657Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job''s lock was held by pid 28122 on vm since 03:54:40 (holdfast label-depot/waiting)"}}}', '2027-01-05 03:54:45.659582+00', '2027-09-28 22:00:00.000551+00'),
('holdfast:job:mill/orphaned', '1799121285796730', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:54:46.155Z","since":"2027-01-05T03:54:45.796Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '2027-01-05 03:54:46.156483+00', '2027-09-28 22:00:00.00144+00'),
('holdfast:job:mill/returned', '1799121285801283', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-05T03:54:46.156Z","since":"2027-01-05T03:54:46.232Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-05T03:54:46.098Z","until":"2027-01-05T03:54:46.232Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '2027-01-05 03:54:46.23325+00', '2027-09-28 22:00:00.001169+00'),
('holdfast:job:shop/overlapping', '1799121276336059', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-05T03:54:36.336Z","since":"2027-01-05T03:54:36.336Z","due":"2027-01-05T03:54:40Z","next":"2027-01-05T03:54:45Z","runs":[{"token":8000000000000001,"tick":"2027-01-05T03:54:40Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-05T03:54:40.058Z","ran_ns":2974346,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-05T03:54:40Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-05T03:54:40.058Z","ran_ns":2974346,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"19f953092d4e93b3","claim":"QHHO6KHU33XS"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '2027-01-05 03:54:40.069314+00', '2027-04-05 03:54:40.069189+00'),
('holdfast:job:shop/paused', '1799121275515440', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-05T03:54:35.513Z","since":"2027-01-05T03:54:36.208Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-05T03:54:36.27Z","host":"vm"},{"since":"2027-01-05T03:54:36.139Z","until":"2027-01-05T03:54:36.208Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:54:36.05Z","ran_ns":6025517,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:54:35.926Z","ran_ns":618453,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-05T03:54:35.926618453Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-05T03:54:36.05Z","ran_ns":6025517,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '2027-01-05 03:54:36.276196+00', NULL),
('holdfast:waits:1691d871:calls', '1799121288899802', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1799121286896}]}', '2027-01-05 03:54:48.90201+00', '2027-01-05 03:55:48.90201+00'),
('holdfast:waits:cff8c693', '1799121292642735', '{"kind":"waits","waits":[{"id":"f4763af1-dab0-1","client":"f4763af1","host":"vm","pid":29790,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1799121289640,"written_ms":1799121293643,"holds":["a97cad718b0bc039"],"seen":"0769181c585af315"}]}', '2027-01-05 03:54:53.64412+00', '2027-01-05 03:55:53.644077+00'),
('holdfast:waits:ee364c47', '1799121292677167', '{"kind":"waits","waits":[{"id":"883f6a7a-84d3-1","client":"883f6a7a","host":"vm","pid":29766,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1799121289674,"written_ms":1799121292681,"holds":["50cde4be90427969"],"seen":"0769181c585af315"}]}', '2027-01-05 03:54:52.681708+00', '2027-01-05 03:55:52.681687+00'),
('holdfast:waits:f3d9aeb8:calls', '1799121288935778', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1799121286932,"hold":"3a6656255bcfc815"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1799121286932}]}', '2027-01-05 03:54:48.936649+00', '2027-01-05 03:55:48.936649+00'),
('latch', '1799121274019476', '{"kind":"latch","count":2,"round":5969262128083006,"updates":"ABU1AyS3MD4AHGFd+Pn/eQ=="}', '2027-01-05 03:54:34.083612+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":26297}', '2027-01-05 03:54:31.485922+00', '2027-01-05 04:54:31.485922+00'),
('opened-latch', '1799121274143677', '{"kind":"latch","round":3191004521072424,"updates":"AAtWM6L0hygAGsFrFbWpow=="}', '2027-01-05 03:54:34.199458+00', '2027-01-05 04:54:34.199377+00'),
('retried-run', '1799121275301264', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":27364,"period_ns":86400000000000,"outcome":"succeeded","took_ns":8283736,"program":"true","retries":1,"delay_ns":57307628,"started":"2027-01-05T03:54:35.361Z","ran_ns":8244547,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-05T03:54:35.301Z","ran_ns":12405262,"outcome":"failed","text":"exit code 1"}]}', '2027-01-05 03:54:35.37135+00', '2027-01-13 03:54:35.371334+00'),
('running-run', '1799121273952005', '{"kind":"once","token":8000013000000001,"host":"vm","pid":26945,"period_ns":86400000000000,"took_ns":33151776,"program":"cat","started":"2027-01-05T03:54:33.952Z"}', '2027-01-05 03:54:33.989545+00', '2027-01-13 03:54:33.98951+00'),
('running-tick', '1799121274995033', '{"kind":"once","token":8000016000000003,"host":"vm","pid":27298,"period_ns":31536000000000000,"took_ns":30346311,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":53584051,"started":"2027-01-05T03:54:35.121Z","success":"2027-01-05T03:54:35.01Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-05T03:54:35.065Z","ran_ns":10376937,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-05T03:54:34.995Z","ran_ns":15843230,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-05 03:54:35.158922+00', '2028-04-04 03:54:35.158869+00'),
('shop/overlapping', '1799121280024110', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":27520,"period_ns":5000000000,"outcome":"succeeded","took_ns":32496859,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-05T03:54:40Z","next":"2027-01-05T03:54:45Z","started":"2027-01-05T03:54:40.024Z","ran_ns":32457760}', '2027-01-05 03:54:40.059889+00', '2027-04-05 03:54:45.059848+00'),
('succeeded-run', '1799121273698080', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":26858,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":11050772,"program":"true","started":"2027-01-05T03:54:33.698Z","ran_ns":11003862}', '2027-01-05 03:54:33.715713+00', '2028-01-13 03:54:33.715671+00'),
('succeeded-tick', '1799121274294925', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":27131,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":10543816,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":81501065,"started":"2027-01-05T03:54:34.479Z","ran_ns":10511788,"success":"2027-01-05T03:54:34.315Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-05T03:54:34.393Z","ran_ns":14421810,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-05T03:54:34.294Z","ran_ns":21322983,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-05 03:54:34.494952+00', '2028-04-04 03:54:34.494907+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
