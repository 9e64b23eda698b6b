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
('adopted', 'held', 'f4400c28-1238-4fef-aa94-88b07091c524:8393145447721475777', '8000021000000001', '2027-01-02 12:36:34.658196+00', '2036-12-30 12:36:34.668449+00', 'detached=true&host=vm&label=deploy&pid=20947&program=holdfast&started=1798893394601&notes=1', NULL, NULL, NULL),
('depot/repaired', 'free', 'b0bf4f90-1bdf-4a56-be7c-9cfeb7f825b7:7920393281176251492', '8000000000000002', '2027-01-02 12:36:21.567988+00', '2027-01-02 12:36:21.670119+00', 'host=vm&label=manual+run&pid=19284&program=holdfast&started=1798893381466&notes=1', NULL, NULL, NULL),
('depot/waiting', 'held', '7f621b5b-714d-42e6-abe6-d9bd713722eb:7090663926692394250', '8000018000000001', '2027-01-02 12:36:22.072064+00', '2036-12-30 12:36:22.072064+00', 'host=vm&label=label-depot%2Fwaiting&pid=19350&program=holdfast&started=1798893382027&notes=1', '{-9155013409080349229}', NULL, NULL),
('detached', 'held', '4c7269ae-3712-4090-a367-13ec581506de:5124190240522206434', '8000020000000001', '2027-01-02 12:36:34.230517+00', '2036-12-30 12:36:34.242981+00', 'detached=true&host=vm&label=deploy&pid=20882&program=holdfast&started=1798893394157&notes=1', NULL, NULL, NULL),
('failed-run', 'free', '1bc1848b-44b3-43e6-8d4f-152c27575843:6517234208217282948', '8000012000000001', '2027-01-02 12:36:08.704044+00', '2027-01-02 12:36:08.76742+00', 'host=vm&label=false&pid=17815&program=holdfast&started=1798893368640&notes=1', NULL, NULL, NULL),
('failed-tick', 'free', 'e151f686-4fde-4d6e-a34e-c63f33880b01:2898456078693365248', '8000015000000003', '2027-01-02 12:36:11.4841+00', '2027-01-02 12:36:11.520664+00', 'host=vm&label=false&pid=18299&program=holdfast&started=1798893371429&notes=1', NULL, NULL, NULL),
('held', 'held', '428ccc69-9c66-48b8-a4af-e9311c6d8000:1075223576208239610', '8000003000000001', '2027-01-02 12:35:58.700354+00', '2036-12-30 12:35:58.700354+00', 'host=vm&label=label-held&pid=15973&program=holdfast&started=1798893358654&notes=1', NULL, NULL, NULL),
('jobs/100%', 'held', '3f027edf-239f-4bac-a561-707dbea9affb:5702935510299735225', '8000005000000001', '2027-01-02 12:35:59.493874+00', '2036-12-30 12:35:59.493874+00', 'host=vm&label=label-jobs%2F100%25&pid=16145&program=holdfast&started=1798893359418&notes=1', NULL, NULL, NULL),
('leader', 'held', '014de70f-461a-4a45-9bf4-91f764803e5e:7268087653724029362', '8000007000000001', '2027-01-02 12:36:03.353332+00', '2036-12-30 12:36:03.353332+00', 'host=vm&label=cat&pid=16790&program=holdfast&started=1798893363302&notes=1', NULL, NULL, NULL),
('left', 'held', '00e266ec-7045-4796-8118-3ef9eb3a93c4:5292353877723195702', '8000000000000001', '2027-01-02 12:36:35.158444+00', '2036-12-30 12:36:35.158444+00', 'host=vm&label=sh&pid=21013&program=holdfast&started=1798893395102&notes=1', '{-4654331422808925528}', NULL, NULL),
('mutex-queue', 'held', '8c14c2fe-3e42-42cc-b2b1-5cdc8f5cb991:3425644065237776451', '8000000000000001', '2027-01-02 12:36:00.301055+00', '2036-12-30 12:36:00.301055+00', 'host=vm&label=label-mutex-queue&pid=16295&program=holdfast&started=1798893360248&notes=1', '{-4417107940877874477,-7127001478424732721}', NULL, NULL),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '2027-01-02 12:36:07.043817+00', '2036-12-30 12:36:07.043817+00', '', '{-4622495504166994377,-7997018764480244009}', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '2027-01-02 12:36:06.129278+00', '2036-12-30 12:36:06.463141+00', '', NULL, '8000010000000001', '4'),
('plain-queue', 'held', '6a9979ab-b01a-4fd9-8fd1-40217b286562:4666506151451076351', '8000000000000001', '2027-01-02 12:36:01.586353+00', '2036-12-30 12:36:01.586353+00', 'host=vm&label=label-plain-queue&pid=16487&program=holdfast&started=1798893361546&notes=1', '{-7857889855017733662}', NULL, NULL),
('private-agent', 'held', 'c5df4e38-e942-86d9-aeb8-91fada89a3fc:6489650550133516841', '8000019000000001', '2027-01-02 12:36:30.973693+00', '2036-12-30 12:36:30.973693+00', 'host=vm&label=&pid=4242&program=caller&started=1798893390813&notes=1', NULL, NULL, NULL),
('read-queue', 'shared', 'readers', '8000000000000001', '2027-01-02 12:36:05.025808+00', '2036-12-30 12:36:05.025808+00', '', '{-7751939189151139119,-1282631214768776497}', '8000000000000001', NULL),
('readers', 'shared', 'readers', '8000009000000003', '2027-01-02 12:36:04.191005+00', '2036-12-30 12:36:04.54848+00', '', NULL, '8000009000000001', NULL),
('released', 'free', '787b5b14-1881-4e97-836b-980a3e722017:44280484210029848', '8000001000000001', '2027-01-02 12:35:57.986643+00', '2027-01-02 12:35:58.029903+00', 'host=vm&label=true&pid=15844&program=holdfast&started=1798893357950&notes=1', NULL, NULL, NULL),
('resting', 'resting', '10b827b5-1ca1-4ad5-a78a-6eeba372d683:9022042219834895721', '8000002000000001', '2027-01-02 12:35:58.296266+00', '2036-12-30 12:35:58.302733+00', 'host=vm&label=nightly&pid=15896&program=holdfast&started=1798893358256&notes=1', NULL, NULL, NULL),
('retried-run', 'free', 'aad5db36-467b-4ec6-9859-a76fb781f7d0:4064715114294590948', '8000017000000002', '2027-01-02 12:36:13.013729+00', '2027-01-02 12:36:13.05598+00', 'host=vm&label=true&pid=18528&program=holdfast&started=1798893372970&notes=1', NULL, NULL, NULL),
('revoked', 'revoked', '669d6b03-485a-4f2f-9e86-4a670b8af4da:2328402483147763450', '8000006000000001', '2027-01-02 12:35:59.854874+00', '2036-12-30 12:35:59.854874+00', 'host=vm&label=label-revoked&pid=16214&program=holdfast&started=1798893359814&notes=1', NULL, NULL, NULL),
('right', 'held', '82da141a-eecc-4801-be0e-60bba91a019a:7353148128586624507', '8000000000000001', '2027-01-02 12:36:35.318178+00', '2036-12-30 12:36:35.318178+00', 'host=vm&label=sh&pid=21047&program=holdfast&started=1798893395256&notes=1', '{-3359184469135263158}', NULL, NULL),
('running-run', 'held', '2fd792ce-4d27-474c-9d83-df7fae177475:9022343589069303024', '8000013000000001', '2027-01-02 12:36:09.13472+00', '2036-12-30 12:36:09.13472+00', 'host=vm&label=label-running-run&pid=17874&program=holdfast&started=1798893369066&notes=1', NULL, NULL, NULL),
('running-tick', 'held', '3e1efb3e-9887-4d9f-a236-3b1e1373ec25:221566265813454020', '8000016000000003', '2027-01-02 12:36:12.388807+00', '2036-12-30 12:36:12.388807+00', 'host=vm&label=cat&pid=18438&program=holdfast&started=1798893372332&notes=1', NULL, NULL, NULL),
('shared-agent', 'held', 'cec9d9e1-6d50-83c1-b8b2-6a347c723b87:2179352739079407644', '8000000000000001', '2027-01-02 12:36:31.236283+00', '2036-12-30 12:36:31.236283+00', 'host=vm&label=&pid=20440&program=agent+agent&started=1798893391171&notes=1', NULL, NULL, NULL),
('shop/overlapping', 'free', 'c5be4fce-d55f-41f2-8f41-d212a33a1204:8156558808101243071', '8000000000000001', '2027-01-02 12:36:20.063772+00', '2027-01-02 12:36:20.285316+00', 'host=vm&label=&pid=18834&program=holdfast&started=1798893375221&notes=1', NULL, NULL, NULL),
('shop/paused', 'free', '7ab2569f-f027-4017-b873-14db6f84ad75:3123158987140386539', '8000000000000002', '2027-01-02 12:36:14.495535+00', '2027-01-02 12:36:14.56405+00', 'host=vm&label=manual+run&pid=18728&program=holdfast&started=1798893374428&notes=1', NULL, NULL, NULL),
('succeeded-run', 'free', '8db9741b-3c5c-413e-b382-b9f7fa3a304a:5465836118430349252', '8000011000000001', '2027-01-02 12:36:08.347207+00', '2027-01-02 12:36:08.389609+00', 'host=vm&label=true&pid=17764&program=holdfast&started=1798893368293&notes=1', NULL, NULL, NULL),
('succeeded-tick', 'free', 'f9cc205d-016f-45a5-beb1-c87c10d26a84:6244167876689418945', '8000014000000003', '2027-01-02 12:36:10.529559+00', '2027-01-02 12:36:10.579359+00', 'host=vm&label=true&pid=18145&program=holdfast&started=1798893370477&notes=1', NULL, NULL, NULL),
('writer', 'held', 'df4dc86c-7493-491c-a0b2-9f1d68009f9a:6535889622791497885', '8000008000000001', '2027-01-02 12:36:03.783273+00', '2036-12-30 12:36:03.783273+00', 'kind=write&host=vm&label=label-writer&pid=16879&program=holdfast&started=1798893363711&notes=1', NULL, NULL, NULL),
(E'\\00227042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '2027-01-02 12:36:35.757316+00', '2036-12-30 12:37:35.207129+00', '', NULL, NULL, NULL),
(E'\\002360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '2027-01-02 12:36:35.809489+00', '2036-12-30 12:37:35.021738+00', '', NULL, NULL, NULL),
(E'\\00259d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '2027-01-02 12:36:24.706262+00', '2036-12-30 12:37:22.068766+00', '', NULL, NULL, NULL),
(E'\\0028347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '2027-01-02 12:36:01.864802+00', '2036-12-30 12:37:01.584917+00', '', NULL, NULL, NULL),
(E'\\0029953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '2027-01-02 12:36:00.791023+00', '2036-12-30 12:37:00.300798+00', '', NULL, NULL, NULL),
(E'{user:42}:caf\\303\\251', 'held', '04cbaab0-943f-4782-bd36-a4afd382be2f:7733748937846927714', '8000004000000001', '2027-01-02 12:35:59.12407+00', '2036-12-30 12:35:59.12407+00', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=16071&program=holdfast&started=1798893359066&notes=1', NULL, NULL, NULL);

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '2027-01-02 12:36:28.073314+00');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) OVERRIDING SYSTEM VALUE VALUES
('1107764808039636176', 'read-queue', '4', 'c3ed385f-6649-4cbc-952e-31c5524281e1:7661709158426557885', '2027-01-02 12:36:46.273427+00', 'write', 'false', '2027-01-02 12:36:05.30606+00', 'host=vm&label=label-read-queue&pid=17201&program=holdfast&started=1798893365246&notes=1', '0', '0'),
('1314206358112449785', 'read-queue', '5', 'ebf92da4-e213-4b66-aac7-f856e96b8b5f:2706302210821864391', '2027-01-02 12:36:45.693315+00', 'read', 'true', '2027-01-02 12:36:05.71091+00', 'host=vm&label=label-read-queue&pid=17264&program=holdfast&started=1798893365646&notes=1', '0', '0'),
('2034375357169011482', 'mutex-queue', '2', '3124be13-1c2a-430b-b790-7d2d071d47c3:1500202042308743040', '2027-01-02 12:36:46.361396+00', 'mutex', 'false', '2027-01-02 12:36:01.393473+00', 'host=vm&label=label-mutex-queue&pid=16448&program=holdfast&started=1798893361317&notes=1', '0', '0'),
('2966574024254534698', 'mutex-queue', '1', '734805d0-bab2-405a-a704-789c18001af7:4055034624779845085', '2027-01-02 12:36:46.631007+00', 'mutex', 'false', '2027-01-02 12:36:00.773296+00', 'host=vm&label=label-mutex-queue&pid=16346&program=holdfast&started=1798893360529&notes=1', '0', '0'),
('4942977579240085979', E'\\001360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', '54ed14e1-58fc-4d26-a875-c57fcdd89994:4925050318903312767', '2027-01-02 12:36:50.671638+00', 'mutex', 'false', '2027-01-02 12:36:35.654581+00', 'host=vm&label=true&pid=21094&program=holdfast&started=1798893395530&notes=1', '0', '0'),
('69116292882578309', 'permit-queue', '6', '00e9e93d-5ae8-44f9-ada0-98e1185f1cc1:4547335014033797190', '2027-01-02 12:36:46.357851+00', 'permit', 'false', '2027-01-02 12:36:07.398501+00', 'host=vm&label=label-permit-queue&pid=17617&program=holdfast&started=1798893367315&notes=1', '3', '3'),
('7249302618293015236', 'permit-queue', '7', 'd1081ea2-d179-4561-a794-67423da63101:3738269679782460177', '2027-01-02 12:36:45.873683+00', 'permit', 'false', '2027-01-02 12:36:07.899781+00', 'host=vm&label=label-permit-queue&pid=17705&program=holdfast&started=1798893367845&notes=1', '1', '3'),
('7920814794625058846', E'\\0018347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', 'af644f6f-cd39-4d78-aa6c-aa9bae689d2d:997640906968348996', '2027-01-02 12:36:48.901542+00', 'mutex', 'false', '2027-01-02 12:36:01.864511+00', 'host=vm&label=label-plain-queue&pid=16531&program=holdfast&started=1798893361802&notes=1', '0', '0'),
('8496083868608971623', E'\\00127042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', 'a915deb6-a721-4eaf-8013-c5e4e00c8cc5:4664838634185356498', '2027-01-02 12:36:50.65731+00', 'mutex', 'false', '2027-01-02 12:36:35.644647+00', 'host=vm&label=true&pid=21046&program=holdfast&started=1798893395514&notes=1', '0', '0');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, client, permits) VALUES
('2045246785708168535', 'permits', 'held', 'be9c5386-ce8a-4849-b11a-05a8fb8c7809:2098570568678965100', '8000010000000001', '2027-01-02 12:36:06.129278+00', '2036-12-30 12:36:06.129278+00', 'host=vm&label=label-permits&pid=17359&program=holdfast&started=1798893366053&notes=1', '1'),
('2182946153495216418', 'read-queue', 'held', 'a05031c0-2fff-44e8-8403-a809c1f037d0:6965538440770101097', '8000000000000001', '2027-01-02 12:36:05.025808+00', '2036-12-30 12:36:05.025808+00', 'host=vm&label=label-read-queue&pid=17143&program=holdfast&started=1798893364973&notes=1', '0'),
('3512430841389728762', 'permits', 'revoked', '8c7d8328-545a-4cf7-a97a-6f8d28515832:805949554759238563', '8000010000000003', '2027-01-02 12:36:06.463141+00', '2036-12-30 12:36:06.463141+00', 'host=vm&label=label-permits&pid=17431&program=holdfast&started=1798893366366&notes=1', '1'),
('3616827898378813759', 'readers', 'held', 'f08d1263-69ea-4e25-8e5b-cb4d774cd600:4512225484688961235', '8000009000000001', '2027-01-02 12:36:04.191005+00', '2036-12-30 12:36:04.191005+00', 'host=vm&label=label-readers&pid=16961&program=holdfast&started=1798893364138&notes=1', '0'),
('5515553716324713890', 'permit-queue', 'held', '41ef5698-e533-4b58-8e9a-e894bdc3c58e:5897722199124175607', '8000000000000001', '2027-01-02 12:36:07.043817+00', '2036-12-30 12:36:07.043817+00', 'host=vm&label=label-permit-queue&pid=17546&program=holdfast&started=1798893366966&notes=1', '1'),
('5799253252593019497', 'readers', 'revoked', 'be42c500-e70d-447e-b04d-317a58c4635a:322694153971066488', '8000009000000003', '2027-01-02 12:36:04.54848+00', '2036-12-30 12:36:04.54848+00', 'host=vm&label=label-readers&pid=17053&program=holdfast&started=1798893364492&notes=1', '0'),
('6992335457839990753', 'readers', 'held', '03a7dead-913e-4581-8efa-3602b603b52a:3188853056911782227', '8000009000000002', '2027-01-02 12:36:04.358614+00', '2036-12-30 12:36:04.358614+00', 'host=vm&label=label-readers&pid=17004&program=holdfast&started=1798893364301&notes=1', '0'),
('8726164550323178547', 'permits', 'held', 'c6c65369-4fb5-48b9-87c4-7d7d88542582:7574485605738935918', '8000010000000002', '2027-01-02 12:36:06.279022+00', '2036-12-30 12:36:06.279022+00', 'host=vm&label=label-permits&pid=17400&program=holdfast&started=1798893366243&notes=1', '2');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at) VALUES
('depot/repaired', '1798893381102741', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":19284,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":72000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":460146996,"started":"2027-01-02T12:36:21.59Z","ran_ns":60425739,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-02T12:36:21.102Z","ran_ns":38678509,"outcome":"failed","text":"exit code 1"}]}', '2027-01-02 12:36:21.66765+00', '2028-04-01 12:36:21.667397+00'),
('depot/waiting', '1798893380796612', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":19186,"period_ns":31536000000000000,"outcome":"failed","took_ns":74696933,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-02T12:36:20.796Z","ran_ns":74558282}', '2027-01-02 12:36:20.883755+00', '2028-04-01 12:36:20.883708+00'),
('failed-run', '1798893368714087', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":17815,"period_ns":86400000000000,"outcome":"failed","took_ns":41747523,"program":"false","started":"2027-01-02T12:36:08.714Z","ran_ns":41677298}', '2027-01-02 12:36:08.762914+00', '2027-01-10 12:36:08.762862+00'),
('failed-tick', '1798893371062100', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":18299,"period_ns":31536000000000000,"outcome":"failed","took_ns":21588326,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":181535632,"started":"2027-01-02T12:36:11.49Z","ran_ns":21542903,"success":"2027-01-02T12:36:11.096Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-02T12:36:11.3Z","ran_ns":33168327,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-02T12:36:11.062Z","ran_ns":34137067,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-02 12:36:11.519968+00', '2028-04-01 12:36:11.51991+00'),
('holdfast:group:depot', '1798893382436678', '{"kind":"group","group":{"replicas":[{"id":"HUAMZUNDX3JW","host":"vm","pid":19376,"version":"(devel)","started":"2027-01-02T12:36:22.23Z","seen":"2027-01-02T12:36:22.809Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-02T12:36:22.791Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-02T12:36:22.436Z","dropped":"2027-01-02T12:36:22.791Z"}],"changes":1798893382436001}}', '2027-01-02 12:36:22.811054+00', '2027-04-02 12:36:22.810975+00'),
('holdfast:group:mill', '1798893388021048', '{"kind":"group","group":{"replicas":[{"id":"3IUJ4WVHTXKT","host":"vm","pid":20027,"version":"(devel)","started":"2027-01-02T12:36:27.938Z","seen":"2027-01-02T12:36:28.735Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-02T12:36:28.617Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-02T12:36:28.314Z","dropped":"2027-01-02T12:36:28.617Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-02T12:36:28.274Z","dropped":"2027-01-02T12:36:28.314Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-02T12:36:28.021Z","dropped":"2027-01-02T12:36:28.274Z"}],"changes":1798893388021005}}', '2027-01-02 12:36:28.737911+00', '2027-04-02 12:36:28.737855+00'),
('holdfast:group:shop', '1798893373463983', '{"kind":"group","group":{"replicas":[{"id":"4ZWBDGQZ7D3Y","host":"vm","pid":18834,"version":"(devel)","started":"2027-01-02T12:36:15.213Z","seen":"2027-01-02T12:36:20.374Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-02T12:36:15.265Z","stopped":"2027-01-02T12:36:20.374Z"},{"digest":"d280c04946e02133","loaded":"2027-01-02T12:36:13.463Z","stopped":"2027-01-02T12:36:13.869Z"}],"changes":1798893373463002}}', '2027-01-02 12:36:20.380044+00', '2027-04-02 12:36:20.379851+00'),
('holdfast:job:depot/removed', '1798893382554228', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:22.554Z","since":"2027-01-02T12:36:22.554Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-02T12:36:22.843Z"}}', '2027-01-02 12:36:22.844288+00', '2027-09-28 22:00:00.001229+00'),
('holdfast:job:depot/repaired', '1798893381638876', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:22.801Z","since":"2027-01-02T12:36:22.547Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:21.635Z","ran_ns":13303717,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-02T12:36:21.648303717Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '2027-01-02 12:36:22.803285+00', '2027-09-28 22:00:00.002203+00'),
('holdfast:job:depot/waiting', '1798893382535571', E'{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:22.796Z","since":"2027-01-02T12:36:22.535Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-02T12:36:22.52Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"attempt 1 failed on host \\\\"vm\\\\" (exit code 1)"}}}', '2027-01-02 12:36:27.524459+00', '2027-09-28 22:00:00.001402+00'),
('holdfast:job:mill/orphaned', '1798893388067756', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:28.323Z","since":"2027-01-02T12:36:28.067Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '2027-01-02 12:36:28.325911+00', '2027-09-28 22:00:00.00286+00'),
('holdfast:job:mill/returned', '1798893388077533', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:28.327Z","since":"2027-01-02T12:36:28.582Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-02T12:36:28.225Z","until":"2027-01-02T12:36:28.582Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '2027-01-02 12:36:28.586311+00', '2027-09-28 22:00:00.003123+00'),
('holdfast:job:shop/overlapping', '1798893375271124', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-02T12:36:15.271Z","since":"2027-01-02T12:36:15.271Z","due":"2027-01-02T12:36:20Z","next":"2027-01-02T12:36:25Z","runs":[{"token":8000000000000001,"tick":"2027-01-02T12:36:20Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-02T12:36:20.276Z","ran_ns":11189595,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-02T12:36:20Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-02T12:36:20.276Z","ran_ns":11189595,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"d3a340c483295f17","claim":"2L56NMIHTYOV"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '2027-01-02 12:36:20.31338+00', '2027-04-02 12:36:20.31335+00'),
('holdfast:job:shop/paused', '1798893373475514', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-02T12:36:13.475Z","since":"2027-01-02T12:36:15.01Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-02T12:36:15.118Z","host":"vm"},{"since":"2027-01-02T12:36:14.798Z","until":"2027-01-02T12:36:15.01Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:14.555Z","ran_ns":8460192,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:14.187Z","ran_ns":4034073,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-02T12:36:14.191034073Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:14.555Z","ran_ns":8460192,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '2027-01-02 12:36:15.121811+00', NULL),
('holdfast:waits:00e266ec', '1798893398624897', '{"kind":"waits","waits":[{"id":"a915deb6-a721-1","client":"a915deb6","host":"vm","pid":21046,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798893395618,"written_ms":1798893399627,"holds":["7483870ed179bdd0"],"seen":"6cd32f641041008f"}]}', '2027-01-02 12:36:39.634855+00', '2027-01-02 12:37:39.634804+00'),
('holdfast:waits:82da141a', '1798893398636959', '{"kind":"waits","waits":[{"id":"54ed14e1-58fc-1","client":"54ed14e1","host":"vm","pid":21094,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798893395632,"written_ms":1798893398661,"holds":["48205fcfc3b88d18"],"seen":"6cd32f641041008f"}]}', '2027-01-02 12:36:38.665751+00', '2027-01-02 12:37:38.665702+00'),
('holdfast:waits:c5df4e38:calls', '1798893392819839', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1798893390811}]}', '2027-01-02 12:36:32.828774+00', '2027-01-02 12:37:32.828774+00'),
('holdfast:waits:cec9d9e1:calls', '1798893393186866', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1798893391147,"hold":"fa1bd11ee5fa94b7"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1798893391147}]}', '2027-01-02 12:36:33.188718+00', '2027-01-02 12:37:33.188718+00'),
('latch', '1798893369305596', '{"kind":"latch","count":2,"round":8223741692980093,"updates":"AB03cxJVq30ACdSVAIF1cw=="}', '2027-01-02 12:36:09.424529+00', NULL),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":16790}', '2027-01-02 12:36:33.38864+00', '2027-01-02 13:36:33.388563+00'),
('opened-latch', '1798893369586765', '{"kind":"latch","round":3155374158085204,"updates":"AAs1y8vTfFQACngrmrEWBA=="}', '2027-01-02 12:36:09.767007+00', '2027-01-02 13:36:09.76688+00'),
('retried-run', '1798893372869192', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":18528,"period_ns":86400000000000,"outcome":"succeeded","took_ns":22290807,"program":"true","retries":1,"delay_ns":140519949,"started":"2027-01-02T12:36:13.02Z","ran_ns":22247214,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-02T12:36:12.869Z","ran_ns":20790942,"outcome":"failed","text":"exit code 1"}]}', '2027-01-02 12:36:13.053984+00', '2027-01-10 12:36:13.053945+00'),
('running-run', '1798893369143882', '{"kind":"once","token":8000013000000001,"host":"vm","pid":17874,"period_ns":86400000000000,"took_ns":44787278,"program":"cat","started":"2027-01-02T12:36:09.143Z"}', '2027-01-02 12:36:09.192787+00', '2027-01-10 12:36:09.192724+00'),
('running-tick', '1798893372005077', '{"kind":"once","token":8000016000000003,"host":"vm","pid":18438,"period_ns":31536000000000000,"took_ns":62808455,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":155074057,"started":"2027-01-02T12:36:12.399Z","success":"2027-01-02T12:36:12.053Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-02T12:36:12.234Z","ran_ns":27769216,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-02T12:36:12.005Z","ran_ns":48477667,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-02 12:36:12.471951+00', '2028-04-01 12:36:12.47192+00'),
('shop/overlapping', '1798893380078721', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":18834,"period_ns":5000000000,"outcome":"succeeded","took_ns":190760323,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-02T12:36:20Z","next":"2027-01-02T12:36:25Z","started":"2027-01-02T12:36:20.078Z","ran_ns":190722324}', '2027-01-02 12:36:20.280658+00', '2027-04-02 12:36:25.280605+00'),
('succeeded-run', '1798893368356232', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":17764,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":24632097,"program":"true","started":"2027-01-02T12:36:08.356Z","ran_ns":24573843}', '2027-01-02 12:36:08.388906+00', '2028-01-10 12:36:08.388853+00'),
('succeeded-tick', '1798893370085837', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":18145,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":29490008,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":235732613,"started":"2027-01-02T12:36:10.538Z","ran_ns":29448008,"success":"2027-01-02T12:36:10.117Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-02T12:36:10.294Z","ran_ns":37856386,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-02T12:36:10.085Z","ran_ns":32999240,"outcome":"succeeded","text":"exit code 0"}]}', '2027-01-02 12:36:10.574631+00', '2028-04-01 12:36:10.574578+00');

SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue;
