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
('adopted', 'held', '60c86fd4-c87c-4197-ad66-f0b634492d5e:79571391076564382', '8000020000000001', '2026-12-31 12:16:49.832103+00', '2036-12-28 12:16:49.848429+00', 'detached=true&host=vm&label=deploy&pid=27267&program=holdfast&started=1798719409726&notes=1', NULL, NULL, NULL),
('detached', 'held', '30fb2756-6e14-41d1-b139-8075ecb12d1b:1898051326659156993', '8000019000000001', '2026-12-31 12:16:49.382278+00', '2036-12-28 12:16:49.397042+00', 'detached=true&host=vm&label=deploy&pid=27232&program=holdfast&started=1798719409258&notes=1', NULL, NULL, NULL),
('failed-run', 'free', '7a46c00d-3621-482b-9975-5264dc8cb39e:6797633038423954735', '8000012000000001', '2026-12-31 12:16:33.501314+00', '2026-12-31 12:16:33.573015+00', 'host=vm&label=false&pid=25630&program=holdfast&started=1798719393408&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', 'b4eb5142-a2d0-4756-9403-6ace34f04928:7157399353135898037', '8000015000000003', '2026-12-31 12:16:37.584795+00', '2026-12-31 12:16:37.697896+00', 'host=vm&label=false&pid=26077&program=holdfast&started=1798719397479&notes=1', NULL, NULL, NULL),
('held', 'held', '352b0007-29af-42bb-b54c-6e826a23ab6e:4942536463717842054', '8000003000000001', '2026-12-31 12:16:13.064894+00', '2036-12-28 12:16:13.064894+00', 'host=vm&label=label-held&pid=23759&program=holdfast&started=1798719372972&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', '4fe23dc0-6542-450e-883b-d47769855d48:5879640885760506542', '8000005000000001', '2026-12-31 12:16:14.892143+00', '2036-12-28 12:16:14.892143+00', 'host=vm&label=label-jobs%2F100%25&pid=23992&program=holdfast&started=1798719374697&notes=1', NULL, NULL, NULL),
('leader', 'held', 'be3497e6-b0bb-46bc-b7f6-18584700152b:2013907954759014955', '8000007000000001', '2026-12-31 12:16:20.903534+00', '2036-12-28 12:16:20.903534+00', 'host=vm&label=cat&pid=24547&program=holdfast&started=1798719380784&notes=1', NULL, NULL, NULL),
('left', 'held', 'b740aebf-1d35-40f3-becb-6b1c889582e2:5774466984331047017', '8000000000000001', '2026-12-31 12:16:50.707013+00', '2036-12-28 12:16:50.707013+00', 'host=vm&label=sh&pid=27358&program=holdfast&started=1798719410638&notes=1', '{-5101023231421535965}', NULL, NULL),
('mutex-queue', 'held', '9cee0179-18f2-4e24-a9c6-19e71a5d5949:5228940694692208698', '8000000000000001', '2026-12-31 12:16:16.511008+00', '2036-12-28 12:16:16.511008+00', 'host=vm&label=label-mutex-queue&pid=24234&program=holdfast&started=1798719376403&notes=1', '{-5280776259874268541,-197298508688206625}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2026-12-31 12:16:27.684409+00', '2036-12-28 12:16:27.684409+00', '', '{-3688081691215686576,-5613111787910757772}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2026-12-31 12:16:25.679692+00', '2036-12-28 12:16:26.560826+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', 'dbd2f386-b07e-474a-860e-4007e1465f1e:8261587761341078753', '8000000000000001', '2026-12-31 12:16:18.321625+00', '2036-12-28 12:16:18.321625+00', 'host=vm&label=label-plain-queue&pid=24358&program=holdfast&started=1798719378247&notes=1', '{-4922857026317707756}', NULL, NULL),
('private-agent', 'held', '1685b551-e490-4536-863f-f207062a98a2:7327170340619990000', '8000018000000001', '2026-12-31 12:16:46.345311+00', '2036-12-28 12:16:46.345311+00', 'host=vm&label=&pid=4242&program=caller&started=1798719406294&notes=1', NULL, NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2026-12-31 12:16:23.7136+00', '2036-12-28 12:16:23.7136+00', '', '{-9037509387938727165,-1897787671466693647}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2026-12-31 12:16:22.19684+00', '2036-12-28 12:16:22.841581+00', '', NULL, '8000009000000001', NULL),
('released', 'free', 'f0974d58-1d23-4f0a-b128-c02b7c676d41:5634748470441177395', '8000001000000001', '2026-12-31 12:16:11.959863+00', '2026-12-31 12:16:12.038125+00', 'host=vm&label=true&pid=23533&program=holdfast&started=1798719371882&notes=1', NULL, NULL, NULL),
('resting', 'resting', '43284495-d25d-45c5-8b18-734663e37013:860542870574566105', '8000002000000001', '2026-12-31 12:16:12.464166+00', '2036-12-28 12:16:12.482416+00', 'host=vm&label=nightly&pid=23612&program=holdfast&started=1798719372405&notes=1', NULL, NULL, NULL),
('retried-run', 'free', 'cb4bbebb-a1b0-4589-a3aa-a63eb7172ea6:7128995258453702943', '8000017000000002', '2026-12-31 12:16:40.3729+00', '2026-12-31 12:16:40.471079+00', 'host=vm&label=true&pid=26359&program=holdfast&started=1798719400292&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', 'c8bc3c72-a5c5-4f7e-b3d5-165400362234:5253413630508590338', '8000006000000001', '2026-12-31 12:16:15.53663+00', '2036-12-28 12:16:15.53663+00', 'host=vm&label=label-revoked&pid=24103&program=holdfast&started=1798719375382&notes=1', NULL, NULL, NULL),
('right', 'held', '2defc9e2-7d8a-4517-9560-544a8841bf0c:2550522531858662498', '8000000000000001', '2026-12-31 12:16:51.130276+00', '2036-12-28 12:16:51.130276+00', 'host=vm&label=sh&pid=27393&program=holdfast&started=1798719410924&notes=1', '{-2660877587397008260}', NULL, NULL),
('running-run', 'held', '4fec721a-522f-4df1-9bb6-fede601e5562:4897390010868729614', '8000013000000001', '2026-12-31 12:16:34.021867+00', '2036-12-28 12:16:34.021867+00', 'host=vm&label=label-running-run&pid=25707&program=holdfast&started=1798719393980&notes=1', NULL, NULL, NULL),
('running-tick', 'held', '6ada873c-750d-47ea-9f69-ecf651c5e0e0:6668008023398251880', '8000016000000003', '2026-12-31 12:16:39.067982+00', '2036-12-28 12:16:39.067982+00', 'host=vm&label=cat&pid=26237&program=holdfast&started=1798719398988&notes=1', NULL, NULL, NULL),
('shared-agent', 'held', '3e829984-cad1-4d91-b11f-0ec0f8990dd5:6210588050348571664', '8000000000000001', '2026-12-31 12:16:46.555787+00', '2036-12-28 12:16:46.555787+00', 'host=vm&label=&pid=26980&program=agent+agent&started=1798719406421&notes=1', NULL, NULL, NULL),
('shop/overlapping', 'free', 'ebdefb6b-4178-431c-9a6d-864ff2ed268f:121812992686000819', '8000000000000001', '2026-12-31 12:16:45.017498+00', '2026-12-31 12:16:45.160066+00', 'host=vm&label=&pid=26691&program=holdfast&started=1798719403035&notes=1', NULL, NULL, NULL),
('shop/paused', 'free', '0bce7968-821c-4cb1-b264-0a02315d8376:1150573765531531501', '8000000000000002', '2026-12-31 12:16:42.305772+00', '2026-12-31 12:16:42.383879+00', 'host=vm&label=manual+run&pid=26582&program=holdfast&started=1798719402188&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', 'a14d904e-b5fc-4c80-8235-2130b2bb8ea4:6462019941154623926', '8000011000000001', '2026-12-31 12:16:32.960932+00', '2026-12-31 12:16:33.077783+00', 'host=vm&label=true&pid=25541&program=holdfast&started=1798719392893&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', 'dd309cd3-a8ca-4091-be22-910629e9b491:3553348187401739321', '8000014000000003', '2026-12-31 12:16:35.994678+00', '2026-12-31 12:16:36.100799+00', 'host=vm&label=true&pid=25896&program=holdfast&started=1798719395863&notes=1', NULL, NULL, NULL),
('writer', 'held', 'b9ec3640-57cb-45bf-ba06-d5b26adfefb6:6099596361345673546', '8000008000000001', '2026-12-31 12:16:21.572479+00', '2036-12-28 12:16:21.572479+00', 'kind=write&host=vm&label=label-writer&pid=24612&program=holdfast&started=1798719381421&notes=1', NULL, NULL, NULL),
(E'\\00227042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '2026-12-31 12:16:51.643929+00', '2036-12-28 12:17:51.127127+00', '', NULL, NULL, NULL),
(E'\\002360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '2026-12-31 12:16:51.568175+00', '2036-12-28 12:17:50.713023+00', '', NULL, NULL, NULL),
(E'\\0028347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '2026-12-31 12:16:18.911985+00', '2036-12-28 12:17:18.31685+00', '', NULL, NULL, NULL),
(E'\\0029953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '2026-12-31 12:16:17.098585+00', '2036-12-28 12:17:16.550282+00', '', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', 'e906969d-bcc0-4b85-af53-356b259c277b:1447923744143077279', '8000004000000001', '2026-12-31 12:16:14.064467+00', '2036-12-28 12:16:14.064467+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=23929&program=holdfast&started=1798719373904&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2026-12-31 12:16:41.068746+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('1190701253982674947', 'mutex-queue', '2', 'c271dd91-d0c4-4c30-b0bd-f5b1809fd3f6:860978817226305130', '2026-12-31 12:17:01.916742+00', 'mutex', 'false', '2026-12-31 12:16:17.962069+00', 'host=vm&label=label-mutex-queue&pid=24333&program=holdfast&started=1798719377870&notes=1', '0', '0'),
('1191290222984815720', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '42ee4010-77e1-49a4-a985-185b80841dcb:6736096828813602061', '2026-12-31 12:17:06.645113+00', 'mutex', 'false', '2026-12-31 12:16:51.630867+00', 'host=vm&label=true&pid=27391&program=holdfast&started=1798719411328&notes=1', '0', '0'),
('1274337370773112964', 'read-queue', '4', 'b5c5a5c1-efe1-4df2-b375-8083be884b0f:7749527567928599287', '2026-12-31 12:17:02.375517+00', 'write', 'false', '2026-12-31 12:16:24.427944+00', 'host=vm&label=label-read-queue&pid=24892&program=holdfast&started=1798719384270&notes=1', '0', '0'),
('4336062883378943403', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '8', '48a30490-5a39-4b26-bd82-0e852ac92275:7060557344306391871', '2026-12-31 12:17:06.563369+00', 'mutex', 'false', '2026-12-31 12:16:51.554913+00', 'host=vm&label=true&pid=27421&program=holdfast&started=1798719411300&notes=1', '0', '0'),
('4892603474078440238', 'permit-queue', '7', '061a15a3-73e5-43fa-a485-30e1118ff8a4:837120418216244276', '2026-12-31 12:17:01.619908+00', 'permit', 'false', '2026-12-31 12:16:31.688717+00', 'host=vm&label=label-permit-queue&pid=25418&program=holdfast&started=1798719391472&notes=1', '1', '3'),
('5301292056230247151', 'permit-queue', '6', '7763cb92-3322-427c-b9d6-7db80d25394f:580653827011064575', '2026-12-31 12:17:01.473072+00', 'permit', 'false', '2026-12-31 12:16:29.528239+00', 'host=vm&label=label-permit-queue&pid=25243&program=holdfast&started=1798719389340&notes=1', '3', '3'),
('7342127676454667411', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '3e67a8bd-afb2-464e-b601-f1b89df91d6a:2821911936277298469', '2026-12-31 12:17:05.966224+00', 'mutex', 'false', '2026-12-31 12:16:18.902917+00', 'host=vm&label=label-plain-queue&pid=24419&program=holdfast&started=1798719378754&notes=1', '0', '0'),
('7436472613858560301', 'mutex-queue', '1', 'a10d4258-9e0f-4e0a-a534-fce503f2763a:3976444338722160094', '2026-12-31 12:17:02.015516+00', 'mutex', 'false', '2026-12-31 12:16:17.07986+00', 'host=vm&label=label-mutex-queue&pid=24272&program=holdfast&started=1798719376956&notes=1', '0', '0'),
('961796223131768307', 'read-queue', '5', 'c75b68c3-7f20-4cf8-9910-4542e5920e30:8491848851385068017', '2026-12-31 12:17:02.032095+00', 'read', 'true', '2026-12-31 12:16:25.107781+00', 'host=vm&label=label-read-queue&pid=24953&program=holdfast&started=1798719384932&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('1473704245197026656', 'permits', 'held', '463571a0-e7ee-4f99-bc62-8e3cf003c061:2128988485237987005', '8000010000000002', '2026-12-31 12:16:26.245913+00', '2036-12-28 12:16:26.245913+00', 'host=vm&label=label-permits&pid=25037&program=holdfast&started=1798719386060&notes=1', '2'),
('2112309661746879946', 'readers', 'held', 'b7db330f-3fad-4e4d-913b-c2a05dd8619a:5181745574205895515', '8000009000000001', '2026-12-31 12:16:22.19684+00', '2036-12-28 12:16:22.19684+00', 'host=vm&label=label-readers&pid=24677&program=holdfast&started=1798719382121&notes=1', '0'),
('2886121373525132210', 'readers', 'held', 'd93a9c29-8c5c-4284-aeb1-67eb3c4257a8:9190381803800152737', '8000009000000002', '2026-12-31 12:16:22.60768+00', '2036-12-28 12:16:22.60768+00', 'host=vm&label=label-readers&pid=24711&program=holdfast&started=1798719382444&notes=1', '0'),
('4058568434680143531', 'permit-queue', 'held', 'd66b5205-f924-45d0-9fef-dc96ad432118:5437371108014788438', '8000000000000001', '2026-12-31 12:16:27.684409+00', '2036-12-28 12:16:27.684409+00', 'host=vm&label=label-permit-queue&pid=25193&program=holdfast&started=1798719387599&notes=1', '1'),
('5712579314510164669', 'permits', 'held', 'cbdf6c72-6905-4db1-acd2-6ac90c3b0fc1:2325590074486981587', '8000010000000001', '2026-12-31 12:16:25.679692+00', '2036-12-28 12:16:25.679692+00', 'host=vm&label=label-permits&pid=24997&program=holdfast&started=1798719385585&notes=1', '1'),
('6281902530616160099', 'permits', 'revoked', '015a0be2-3b42-420f-aa9a-98a82d19117a:1501022383230695546', '8000010000000003', '2026-12-31 12:16:26.560826+00', '2036-12-28 12:16:26.560826+00', 'host=vm&label=label-permits&pid=25104&program=holdfast&started=1798719386444&notes=1', '1'),
('6912505024350829452', 'read-queue', 'held', '4351a50d-7e78-4bb9-ac6c-ee6b4528e000:6632479437116783009', '8000000000000001', '2026-12-31 12:16:23.7136+00', '2036-12-28 12:16:23.7136+00', 'host=vm&label=label-read-queue&pid=24846&program=holdfast&started=1798719383625&notes=1', '0'),
('8963948286471484834', 'readers', 'revoked', '1b4460d1-afa7-4986-adb5-4b172eaac734:357223707389122407', '8000009000000003', '2026-12-31 12:16:22.841581+00', '2036-12-28 12:16:22.841581+00', 'host=vm&label=label-readers&pid=24760&program=holdfast&started=1798719382757&notes=1', '0');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('failed-run', '1798719393519133', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":25630,"period_ns":86400000000000,"outcome":"failed","took_ns":39108726,"program":"false","started":"2026-12-31T12:16:33.519Z","ran_ns":39018392}', '2026-12-31 12:16:33.571726+00', '2027-01-08 12:16:33.571656+00'),
('failed-tick', '1798719396933954', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":26077,"period_ns":31536000000000000,"outcome":"failed","took_ns":64939698,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":290744759,"started":"2026-12-31T12:16:37.599Z","ran_ns":64872234,"success":"2026-12-31T12:16:36.996Z","earlier":[{"token":8000015000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:37.29Z","ran_ns":44970775,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:36.933Z","ran_ns":63357556,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-31 12:16:37.696917+00', '2028-03-30 12:16:37.696868+00'),
('holdfast:job:shop/overlapping', '1798719403171020', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2026-12-31T12:16:43.17Z","since":"2026-12-31T12:16:43.17Z","due":"2026-12-31T12:16:45Z","next":"2026-12-31T12:16:50Z","runs":[{"token":8000000000000001,"tick":"2026-12-31T12:16:45Z","attempt":1,"overlapping":true,"host":"vm","started":"2026-12-31T12:16:45.148Z","ran_ns":21836325,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2026-12-31T12:16:45Z","attempt":1,"overlapping":true,"host":"vm","started":"2026-12-31T12:16:45.148Z","ran_ns":21836325,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"662ac78049a88b2f","claim":"6DPBNTFZ7NZP"}]}}', '2026-12-31 12:16:45.197383+00', '2027-03-31 12:16:45.197325+00'),
('holdfast:job:shop/paused', '1798719401020182', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 6 *","registered":"2026-12-31T12:16:41.019Z","since":"2026-12-31T12:16:42.766Z","due":"2027-06-01T00:00:00Z","next":"2028-06-01T00:00:00Z","pauses":[{"since":"2026-12-31T12:16:42.946Z","host":"vm"},{"since":"2026-12-31T12:16:42.572Z","until":"2026-12-31T12:16:42.766Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2026-12-31T12:16:42.366Z","ran_ns":20535568,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2026-12-31T12:16:41.861Z","ran_ns":17013372,"outcome":"succeeded","text":"exit code 0"}],"success":"2026-12-31T12:16:41.878013372Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2026-12-31T12:16:42.366Z","ran_ns":20535568,"outcome":"failed","text":"exit code 3","output":"disk full"}}}', '2026-12-31 12:16:42.951918+00', NULL),
('holdfast:waits:2defc9e2', '1798719414541759', '{"kind":"waits","waits":[{"id":"48a30490-5a39-1","client":"48a30490","host":"vm","pid":27421,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798719411535,"written_ms":1798719415544,"holds":["74501be63e43ee4b"],"seen":"82bf1601d23c43d9"}]}', '2026-12-31 12:16:55.547549+00', '2026-12-31 12:17:55.547485+00'),
('holdfast:waits:3e829984:calls', '1798719408426095', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1798719406419,"hold":"f308a8a5b5d92b02"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1798719406419}]}', '2026-12-31 12:16:58.451855+00', '2026-12-31 12:17:58.451356+00'),
('holdfast:waits:b740aebf', '1798719414616525', '{"kind":"waits","waits":[{"id":"42ee4010-77e1-1","client":"42ee4010","host":"vm","pid":27391,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798719411604,"written_ms":1798719414647,"holds":["67f8e1b89236ba97"],"seen":"82bf1601d23c43d9"}]}', '2026-12-31 12:16:54.655635+00', '2026-12-31 12:17:54.655597+00'),
('latch', '1798719394253781', '{"kind":"latch","count":2,"round":7771930153308269,"updates":"ABuch4AB0G0AHrWRqzyxmw=="}', '2026-12-31 12:16:34.430238+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":24547}', '2026-12-31 12:16:50.966281+00', '2026-12-31 13:16:50.966191+00'),
('opened-latch', '1798719394568197', '{"kind":"latch","round":3268411025707026,"updates":"AAucmj4q0BIACwv7dCm4vQ=="}', '2026-12-31 12:16:34.714177+00', '2026-12-31 13:16:34.713702+00'),
('retried-run', '1798719400110564', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":26359,"period_ns":86400000000000,"outcome":"succeeded","took_ns":62520056,"program":"true","retries":1,"delay_ns":254059283,"started":"2026-12-31T12:16:40.392Z","ran_ns":62427854,"earlier":[{"token":8000017000000001,"host":"vm","started":"2026-12-31T12:16:40.11Z","ran_ns":44172600,"outcome":"failed","text":"exit code 1"}]}', '2026-12-31 12:16:40.468767+00', '2027-01-08 12:16:40.468727+00'),
('running-run', '1798719394034508', '{"kind":"once","token":8000013000000001,"host":"vm","pid":25707,"period_ns":86400000000000,"took_ns":41720344,"program":"cat","started":"2026-12-31T12:16:34.034Z"}', '2026-12-31 12:16:34.087405+00', '2027-01-08 12:16:34.087322+00'),
('running-tick', '1798719398541433', '{"kind":"once","token":8000016000000003,"host":"vm","pid":26237,"period_ns":31536000000000000,"took_ns":76082828,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":287516438,"started":"2026-12-31T12:16:39.078Z","success":"2026-12-31T12:16:38.574Z","earlier":[{"token":8000016000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:38.782Z","ran_ns":60075843,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:38.541Z","ran_ns":33681092,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-31 12:16:39.173482+00', '2028-03-30 12:16:39.173427+00'),
('shop/overlapping', '1798719405031561', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":26691,"period_ns":5000000000,"outcome":"succeeded","took_ns":111452973,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2026-12-31T12:16:45Z","next":"2026-12-31T12:16:50Z","started":"2026-12-31T12:16:45.031Z","ran_ns":111405156}', '2026-12-31 12:16:45.156662+00', '2027-03-31 12:16:50.15661+00'),
('succeeded-run', '1798719392968904', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":25541,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":94574192,"program":"true","started":"2026-12-31T12:16:32.968Z","ran_ns":94482695}', '2026-12-31 12:16:33.076511+00', '2028-01-08 12:16:33.076443+00'),
('succeeded-tick', '1798719395216096', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":25896,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":69025873,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 2 *","tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","retries":1,"delay_ns":363365452,"started":"2026-12-31T12:16:36.015Z","ran_ns":68941616,"success":"2026-12-31T12:16:35.267Z","earlier":[{"token":8000014000000002,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:35.636Z","ran_ns":64392419,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2025-12-31T23:00:00Z","next":"2026-12-31T23:00:00Z","host":"vm","started":"2026-12-31T12:16:35.216Z","ran_ns":51213099,"outcome":"succeeded","text":"exit code 0"}]}', '2026-12-31 12:16:36.097171+00', '2028-03-30 12:16:36.09708+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
