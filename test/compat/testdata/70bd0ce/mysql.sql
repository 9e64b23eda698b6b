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
('27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', 'free', '', '0', '1798893391954795', '2114253451758676', '0', '0', '', '0', '0'),
('360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', 'free', '', '0', '1798893392244172', '2114253451595442', '0', '0', '', '0', '0'),
('59d531d09a999d1e26f8cbc6d37eb6c292727b68e7883b52edc4afef74072516', 'free', '', '0', '1798893379135505', '2114253436986266', '0', '0', '', '0', '0'),
('8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', 'free', '', '0', '1798893351964976', '2114253411576706', '0', '0', '', '0', '0'),
('9953ec63e54fb8b2f259951b0a6f9571223560d7a2bd0f49bb358db197a7feb2', 'free', '', '0', '1798893350827194', '2114253410282415', '0', '0', '', '0', '0'),
('adopted', 'held', '1f22e7fe-1518-4f07-8ba2-4ac9eb5a0e8c:7286786333030816560', '8000021000000001', '1798893391194009', '2114253391198479', '0', '8618421739174081941', 'detached=true&host=vm&label=deploy&pid=20432&program=holdfast&started=1798893391101&notes=1', '0', '0'),
('depot/repaired', 'free', 'e601706a-cace-46d2-8261-ad2c8c52a41c:2649818393946542986', '8000000000000002', '1798893376616280', '1798893376701410', '0', '4863623302009086509', 'host=vm&label=manual+run&pid=18949&program=holdfast&started=1798893376570&notes=1', '0', '0'),
('depot/waiting', 'held', '77bfea73-f34f-4189-b57d-8a6d08d2d21a:6224883909994530992', '8000018000000001', '1798893376974443', '2114253376974443', '1798893379083555', '1666606053138846114', 'host=vm&label=label-depot%2Fwaiting&pid=18988&program=holdfast&started=1798893376944&notes=1', '0', '0'),
('detached', 'held', '396896f3-7cf7-41e8-8da3-4c387ca4431a:5130411278140569129', '8000020000000001', '1798893390505479', '2114253390517600', '0', '2929301515874151293', 'detached=true&host=vm&label=deploy&pid=20352&program=holdfast&started=1798893390451&notes=1', '0', '0'),
('failed-run', 'free', '2a350604-1cf1-43e2-909a-accc75941886:3776502911149976845', '8000012000000001', '1798893361359828', '1798893361438053', '0', '7137175723662741284', 'host=vm&label=false&pid=16440&program=holdfast&started=1798893361243&notes=1', '0', '0'),
('failed-tick', 'free', 'd9b55b17-a433-47c9-82f9-0f296da7901d:616877621133059063', '8000015000000003', '1798893365158288', '1798893365262434', '0', '1337942929643334766', 'host=vm&label=false&pid=17163&program=holdfast&started=1798893365065&notes=1', '0', '0'),
('held', 'held', '51981463-1565-4a9c-aad5-e98f501aefca:9180156026447831200', '8000003000000001', '1798893348989003', '2114253348989003', '0', '1170631678545495778', 'host=vm&label=label-held&pid=14366&program=holdfast&started=1798893348960&notes=1', '0', '0'),
('jobs/100%', 'held', '000ac955-0288-4dfb-839d-390f48bd6039:3239922930092192965', '8000005000000001', '1798893349365931', '2114253349365931', '0', '8931739448303350500', 'host=vm&label=label-jobs%2F100%25&pid=14489&program=holdfast&started=1798893349335&notes=1', '0', '0'),
('leader', 'held', '0cad3873-9d78-4848-be17-bc2210daf2ed:2092435682498344275', '8000007000000001', '1798893353597351', '2114253353597351', '0', '8047767332627288593', 'host=vm&label=cat&pid=15199&program=holdfast&started=1798893353567&notes=1', '0', '0'),
('left', 'held', '9b58243a-30d6-4ace-8ac4-0049891ed9fe:1616771860051440782', '8000000000000001', '1798893391612126', '2114253391612126', '1798893392138607', '7571131013379706022', 'host=vm&label=sh&pid=20533&program=holdfast&started=1798893391607&notes=1', '0', '0'),
('mutex-queue', 'held', 'dc4286b2-c8a6-42d4-b1df-28ad22224281:7114974280267747293', '8000000000000001', '1798893350281065', '2114253350281065', '1798893350770724', '7924122829286665127', 'host=vm&label=label-mutex-queue&pid=14687&program=holdfast&started=1798893350210&notes=1', '0', '0'),
('permit-queue', 'shared', 'limit=3', '8000000000000001', '1798893358519031', '2114253358532586', '0', '6734149537864639537', '', '8000000000000001', '1'),
('permits', 'shared', 'limit=6', '8000010000000003', '1798893357408020', '2114253357689702', '0', '4492798194634815994', '', '8000010000000001', '4'),
('plain-queue', 'held', '7ce2a1b5-ad95-4a3a-8ffd-101919a80ff6:251453875180757283', '8000000000000001', '1798893351583950', '2114253351583950', '1798893351950470', '1726787914131430376', 'host=vm&label=label-plain-queue&pid=14880&program=holdfast&started=1798893351534&notes=1', '0', '0'),
('private-agent', 'held', 'b7b2b0d5-df90-824b-a406-3a11b1d0f0c0:6423893509891811387', '8000019000000001', '1798893387852084', '2114253387852084', '0', '4851665848003809245', 'host=vm&label=&pid=4242&program=caller&started=1798893387791&notes=1', '0', '0'),
('read-queue', 'shared', 'readers', '8000000000000001', '1798893355277366', '2114253355312025', '1798893355701340', '2809846591041745411', '', '8000000000000001', '0'),
('readers', 'shared', 'readers', '8000009000000003', '1798893354146987', '2114253354486824', '0', '981892378244531339', '', '8000009000000001', '0'),
('released', 'free', 'd6c9fc8e-893b-44cd-bd4b-51149c42e963:7510778546449721884', '8000001000000001', '1798893348205523', '1798893348259125', '0', '7341484377538978821', 'host=vm&label=true&pid=14116&program=holdfast&started=1798893348177&notes=1', '0', '0'),
('resting', 'resting', 'b84a65cc-5305-4b96-86ce-b45117d5a2be:8865346347490556476', '8000002000000001', '1798893348619178', '2114253348639499', '0', '1640427591632069534', 'host=vm&label=nightly&pid=14224&program=holdfast&started=1798893348563&notes=1', '0', '0'),
('retried-run', 'free', 'e2520310-68b4-490f-a395-0539674528e4:2992035091317080128', '8000017000000002', '1798893367607081', '1798893367686420', '0', '8354604410731465914', 'host=vm&label=true&pid=17642&program=holdfast&started=1798893367406&notes=1', '0', '0'),
('revoked', 'revoked', '9f7829d6-f0bd-4279-9b5b-de791062f30f:6880643561734123050', '8000006000000001', '1798893349696283', '2114253349696283', '0', '4919138646890914379', 'host=vm&label=label-revoked&pid=14555&program=holdfast&started=1798893349632&notes=1', '0', '0'),
('right', 'held', '9197bbb7-f252-45bc-b907-941d1a5a74dc:2456554022492972827', '8000000000000001', '1798893391759657', '2114253391759657', '1798893391946655', '5248987443070388851', 'host=vm&label=sh&pid=20563&program=holdfast&started=1798893391696&notes=1', '0', '0'),
('running-run', 'held', 'c45ab502-bf7f-456c-8592-644d076b1d9c:1493888895584756287', '8000013000000001', '1798893361894765', '2114253361894765', '0', '7322084908777918271', 'host=vm&label=label-running-run&pid=16530&program=holdfast&started=1798893361779&notes=1', '0', '0'),
('running-tick', 'held', '72d1556b-752f-4827-9c03-0b2fa5f42d67:3040041915133619082', '8000016000000003', '1798893366526616', '2114253366526616', '0', '2567280163953429288', 'host=vm&label=cat&pid=17448&program=holdfast&started=1798893366418&notes=1', '0', '0'),
('shared-agent', 'held', '10c12ac5-9cf3-8b50-86a9-dc8560060024:8558683285288900960', '8000000000000001', '1798893388023405', '2114253388023405', '0', '5140268621521584629', 'host=vm&label=&pid=20035&program=agent+agent&started=1798893387939&notes=1', '0', '0'),
('shop/overlapping', 'free', '47fe8b8c-9850-477d-9b5e-59763a3322c1:3696852834560954717', '8000000000000001', '1798893375259841', '1798893375432427', '0', '2080443655087163176', 'host=vm&label=&pid=18251&program=holdfast&started=1798893371144&notes=1', '0', '0'),
('shop/paused', 'free', 'e0d3bc0b-a48d-4586-8cb5-06ffcd831414:7986692142670254389', '8000000000000002', '1798893369742371', '1798893369810535', '0', '5829648170609658442', 'host=vm&label=manual+run&pid=17981&program=holdfast&started=1798893369708&notes=1', '0', '0'),
('succeeded-run', 'free', '2b217dab-5c50-4b9e-8732-3f0aac6ead7e:3224936331034286013', '8000011000000001', '1798893360774681', '1798893360849968', '0', '5884574959017379954', 'host=vm&label=true&pid=16345&program=holdfast&started=1798893360606&notes=1', '0', '0'),
('succeeded-tick', 'free', '67ae7337-f2bd-4700-b8d2-e00832ffe4d8:9146312242836115381', '8000014000000003', '1798893363725570', '1798893363781025', '0', '9066331531634751642', 'host=vm&label=true&pid=16849&program=holdfast&started=1798893363628&notes=1', '0', '0'),
('writer', 'held', '762c6958-54d3-4272-8c0f-0f3cd7ec6325:2814864911377765141', '8000008000000001', '1798893353877059', '2114253353877059', '0', '3621743531494848594', 'kind=write&host=vm&label=label-writer&pid=15263&program=holdfast&started=1798893353799&notes=1', '0', '0'),
('{user:42}:café', 'held', '46fe6e53-e9a3-45ce-b13d-642d7228a447:6741892718904998031', '8000004000000001', '1798893349192841', '2114253349192841', '0', '8039542412777387887', 'host=vm&label=label-%7Buser%3A42%7D%3Acaf%C3%A9&pid=14433&program=holdfast&started=1798893349182&notes=1', '0', '0');

INSERT INTO holdfast_locks_meta (id, version, token_floor, swept_at) VALUES
('1', '2', '8000000000000000', '1798893381538654');

INSERT INTO holdfast_locks_queue (id, name, arrival, owner, expires_at, kind, shared, arrived_at, client, permits, capacity) VALUES
('1060028863250680273', 'mutex-queue', '1', '3107fb87-c52e-4d4e-a1ee-5fbe97bc31c9:3409839644462637634', '1798893403699643', 'mutex', '0', '1798893350798225', 'host=vm&label=label-mutex-queue&pid=14766&program=holdfast&started=1798893350636&notes=1', '0', '0'),
('2411799508469201010', '8347f9c858e104bd051182f77ca2fb33815f320592d192dfea75f3be78ad9e0a', '3', '1f337139-1998-48c1-9af8-b5445ba640c9:7202547697850833442', '1798893407080200', 'mutex', '0', '1798893351959054', 'host=vm&label=label-plain-queue&pid=14961&program=holdfast&started=1798893351917&notes=1', '0', '0'),
('3365229061180689766', '360f84035942243c6a36537ae2f8673485e6c04455a0a85a0db19690f2541480', '10', 'a79886b8-0902-482d-8539-3511832ed319:3610606391066699077', '1798893407204014', 'mutex', '0', '1798893392186533', 'host=vm&label=true&pid=20605&program=holdfast&started=1798893391927&notes=1', '0', '0'),
('5044653445331821459', 'permit-queue', '6', 'd6ea7561-e348-4fef-8edf-769159850b90:3388898122317076162', '1798893403963712', 'permit', '0', '1798893359049328', 'host=vm&label=label-permit-queue&pid=16035&program=holdfast&started=1798893358923&notes=1', '3', '3'),
('704348277309649190', '27042f4e6eca7d0b2a7ee4026df2ecfa51d3339e6d122aa099118ecd8563bad9', '9', '8217d244-a362-43e4-b07c-710ec740e932:3465530088312737625', '1798893406998677', 'mutex', '0', '1798893391959055', 'host=vm&label=true&pid=20561&program=holdfast&started=1798893391869&notes=1', '0', '0'),
('7139912420413103476', 'read-queue', '4', 'eb491230-463f-46d2-b99f-f6e1991415f6:7175360913112313393', '1798893403641746', 'write', '0', '1798893355727832', 'host=vm&label=label-read-queue&pid=15570&program=holdfast&started=1798893355588&notes=1', '0', '0'),
('7506251252068940488', 'mutex-queue', '2', '629bc496-620a-47ee-bd7c-753cb2702bc4:3583325335394583523', '1798893403389543', 'mutex', '0', '1798893351384687', 'host=vm&label=label-mutex-queue&pid=14852&program=holdfast&started=1798893351360&notes=1', '0', '0'),
('9131446103872318428', 'read-queue', '5', '20e28959-88c0-4101-a16f-1d0db4c3f379:164947924206331116', '1798893403656755', 'read', '1', '1798893356709646', 'host=vm&label=label-read-queue&pid=15653&program=holdfast&started=1798893356618&notes=1', '0', '0'),
('977015888248782853', 'permit-queue', '7', '70523b79-258a-41f9-94f8-6e9f81e4315b:6642384670820014044', '1798893403791897', 'permit', '0', '1798893359833306', 'host=vm&label=label-permit-queue&pid=16193&program=holdfast&started=1798893359779&notes=1', '1', '3');

INSERT INTO holdfast_locks_shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits) VALUES
('1707223431538539173', 'permit-queue', 'held', 'a377c051-b2a0-4302-97fc-a3bf8e7afd32:6866713632700910868', '8000000000000001', '1798893358532586', '2114253358532586', '6734149537864639537', 'host=vm&label=label-permit-queue&pid=15941&program=holdfast&started=1798893358478&notes=1', '1'),
('1974066030388217660', 'permits', 'held', 'e19285b5-b3dc-42f0-9010-ecc2bcc3e9fe:145076153077355892', '8000010000000001', '1798893357414153', '2114253357414153', '8634209950591205013', 'host=vm&label=label-permits&pid=15709&program=holdfast&started=1798893357273&notes=1', '1'),
('2623962062646920441', 'readers', 'held', '0390194b-0402-419e-a317-c91eb76564b4:2827848366234998625', '8000009000000002', '1798893354269047', '2114253354269047', '2251770901918167958', 'host=vm&label=label-readers&pid=15366&program=holdfast&started=1798893354238&notes=1', '0'),
('3052140488787848969', 'permits', 'held', 'ca96dc63-8f3a-4edb-ba81-ab137d04e27e:4893266944929262604', '8000010000000002', '1798893357491548', '2114253357491548', '5176669308521844522', 'host=vm&label=label-permits&pid=15734&program=holdfast&started=1798893357469&notes=1', '2'),
('4070566494508807523', 'readers', 'held', '5706fb48-c49f-4c14-af56-09caf27e0024:2822175297871664283', '8000009000000001', '1798893354153406', '2114253354153406', '2208460283939712434', 'host=vm&label=label-readers&pid=15343&program=holdfast&started=1798893354135&notes=1', '0'),
('6467566000864496282', 'permits', 'revoked', '893e8eb4-715b-4bb4-9ab6-07e4a33bed9d:5162814307169725789', '8000010000000003', '1798893357689702', '2114253357689702', '7318163008007676303', 'host=vm&label=label-permits&pid=15765&program=holdfast&started=1798893357579&notes=1', '1'),
('653975833669032491', 'read-queue', 'held', 'b934105c-f6d4-44c3-8019-4ad12e11f404:7689960756029343240', '8000000000000001', '1798893355278455', '2114253355278455', '7964636304290053313', 'host=vm&label=label-read-queue&pid=15518&program=holdfast&started=1798893355175&notes=1', '0'),
('928509752876333999', 'readers', 'revoked', '58e1a982-3c78-4f6e-9d08-3a4e49e52cee:5519960683720680160', '8000009000000003', '1798893354475876', '2114253354475876', '1459204779290352764', 'host=vm&label=label-readers&pid=15391&program=holdfast&started=1798893354337&notes=1', '0');

INSERT INTO holdfast_locks_values (name, version, data, written_at, expires_at, request) VALUES
('depot/repaired', '1798893376172726', '{"kind":"once","token":8000000000000002,"text":"by a manual run","host":"vm","pid":18949,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":66000000,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","retries":1,"delay_ns":432171150,"started":"2027-01-02T12:36:16.619Z","ran_ns":34740547,"earlier":[{"token":8000000000000001,"tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","host":"vm","started":"2027-01-02T12:36:16.172Z","ran_ns":20800885,"outcome":"failed","text":"exit code 1"}]}', '1798893376691196', '1838205376686806', '8174513496203851465'),
('depot/waiting', '1798893375907191', '{"kind":"once","token":8000018000000001,"text":"exit code 1","host":"vm","pid":18885,"period_ns":31536000000000000,"outcome":"failed","took_ns":64623685,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","tick":"2026-06-30T22:00:00Z","next":"2027-06-30T22:00:00Z","started":"2027-01-02T12:36:15.907Z","ran_ns":64562795}', '1798893375983069', '1838205375982500', '6687760059412390709'),
('failed-run', '1798893361369508', '{"kind":"once","token":8000012000000001,"text":"exit code 1","host":"vm","pid":16440,"period_ns":86400000000000,"outcome":"failed","took_ns":36619370,"program":"false","started":"2027-01-02T12:36:01.369Z","ran_ns":36556102}', '1798893361421117', '1799584561420688', '5896927977063574525'),
('failed-tick', '1798893364552826', '{"kind":"once","token":8000015000000003,"text":"exit code 1","host":"vm","pid":17163,"period_ns":31536000000000000,"outcome":"failed","took_ns":48359186,"program":"false","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":251501964,"started":"2027-01-02T12:36:05.165Z","ran_ns":48312987,"success":"2027-01-02T12:36:04.59Z","earlier":[{"token":8000015000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-02T12:36:04.901Z","ran_ns":41404555,"outcome":"failed","text":"exit code 1"},{"token":8000015000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-02T12:36:04.552Z","ran_ns":38104242,"outcome":"succeeded","text":"exit code 0"}]}', '1798893365242462', '1838205365218251', '6318650130207079237'),
('holdfast:group:depot', '1798893377169504', '{"kind":"group","group":{"replicas":[{"id":"XKOLHL5TJPKZ","host":"vm","pid":19012,"version":"(devel)","started":"2027-01-02T12:36:17.108Z","seen":"2027-01-02T12:36:17.624Z","crontab":"4b62100e5211fcc9","jobs":2}],"crontabs":[{"digest":"4b62100e5211fcc9","loaded":"2027-01-02T12:36:17.604Z"},{"digest":"1edddbedd2c083c2","loaded":"2027-01-02T12:36:17.169Z","dropped":"2027-01-02T12:36:17.604Z"}],"changes":1798893377169001}}', '1798893377625520', '1806669377624316', '9181332502268738877'),
('holdfast:group:mill', '1798893382974703', '{"kind":"group","group":{"replicas":[{"id":"CQQA7OQJPDYI","host":"vm","pid":19432,"version":"(devel)","started":"2027-01-02T12:36:22.806Z","seen":"2027-01-02T12:36:25.014Z","crontab":"4fac19c5988f7ba2","jobs":1,"each":1,"refused":true}],"crontabs":[{"digest":"4fac19c5988f7ba2","loaded":"2027-01-02T12:36:24.825Z"},{"digest":"4e66e41b32a5db61","loaded":"2027-01-02T12:36:24.305Z","dropped":"2027-01-02T12:36:24.825Z"},{"digest":"5ec7216d6d1446aa","loaded":"2027-01-02T12:36:24.004Z","dropped":"2027-01-02T12:36:24.305Z"},{"digest":"24c07621a6b8eb29","loaded":"2027-01-02T12:36:22.974Z","dropped":"2027-01-02T12:36:24.004Z"}],"changes":1798893382974005}}', '1798893385022425', '1806669385017463', '8426142523700700727'),
('holdfast:group:shop', '1798893368212811', '{"kind":"group","group":{"replicas":[{"id":"5VD5NVRSHXK3","host":"vm","pid":18251,"version":"(devel)","started":"2027-01-02T12:36:11.142Z","seen":"2027-01-02T12:36:15.488Z","crontab":"f7dfe2c3fd318fec","jobs":1,"stopped":true}],"crontabs":[{"digest":"f7dfe2c3fd318fec","loaded":"2027-01-02T12:36:11.265Z","stopped":"2027-01-02T12:36:15.488Z"},{"digest":"d280c04946e02133","loaded":"2027-01-02T12:36:08.212Z","stopped":"2027-01-02T12:36:08.781Z"}],"changes":1798893368212002}}', '1798893375489581', '1806669375489072', '6995636453466455417'),
('holdfast:job:depot/removed', '1798893377253523', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:17.253Z","since":"2027-01-02T12:36:17.253Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"1edddbedd2c083c2","file":"/dev/fd/3","line":9},"crontabs":["1edddbedd2c083c2"],"removed":"2027-01-02T12:36:17.673Z"}}', '1798893377675820', '1822168800000509', '370296851391815473'),
('holdfast:job:depot/repaired', '1798893376648020', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:17.622Z","since":"2027-01-02T12:36:17.232Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:16.644Z","ran_ns":10481230,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-02T12:36:16.65448123Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":6},"crontabs":["4b62100e5211fcc9"]}}', '1798893377622783', '1822168800000352', '2409407848408910983'),
('holdfast:job:depot/waiting', '1798893377224504', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:17.611Z","since":"2027-01-02T12:36:17.224Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"depot","origin":{"crontab":"4b62100e5211fcc9","file":"/dev/fd/3","line":3},"crontabs":["4b62100e5211fcc9"],"wait":{"tick":"2026-06-30T22:00:00Z","attempts":1,"since":"2027-01-02T12:36:17.242Z","until":"2027-06-30T22:00:00Z","host":"vm","reason":"the job\'s lock was held by pid 18988 on vm since 12:36:16 (holdfast label-depot/waiting)"}}}', '1798893382328581', '1822168800001971', '8443631363751648831'),
('holdfast:job:mill/orphaned', '1798893382997745', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:24.339Z","since":"2027-01-02T12:36:22.997Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":3},"crontabs":["4e66e41b32a5db61"]}}', '1798893384355563', '1822168800016071', '6375901011957061115'),
('holdfast:job:mill/returned', '1798893383009473', '{"kind":"job","job":{"schedule":"CRON_TZ=Europe/Berlin 0 0 1 7 *","registered":"2027-01-02T12:36:24.371Z","since":"2027-01-02T12:36:24.726Z","due":"2027-06-30T22:00:00Z","next":"2028-06-30T22:00:00Z","pauses":[{"since":"2027-01-02T12:36:23.894Z","until":"2027-01-02T12:36:24.726Z","host":"vm"}],"group":"mill","origin":{"crontab":"4e66e41b32a5db61","file":"/dev/fd/3","line":6},"crontabs":["4e66e41b32a5db61"],"returned":"2027-06-30T22:00:00Z"}}', '1798893384741483', '1822168800009105', '3736654198554315197'),
('holdfast:job:shop/overlapping', '1798893371279145', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC */5 * * * * *","registered":"2027-01-02T12:36:11.279Z","since":"2027-01-02T12:36:11.279Z","due":"2027-01-02T12:36:15Z","next":"2027-01-02T12:36:20Z","runs":[{"token":8000000000000001,"tick":"2027-01-02T12:36:15Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-02T12:36:15.398Z","ran_ns":11992709,"outcome":"failed","text":"exit code 1"}],"failure":{"token":8000000000000001,"tick":"2027-01-02T12:36:15Z","attempt":1,"overlapping":true,"host":"vm","started":"2027-01-02T12:36:15.398Z","ran_ns":11992709,"outcome":"failed","text":"exit code 1"},"alerts":[{"key":"3f2c88b144ecf1b3","claim":"MBSA3JNTPNQQ"}],"group":"shop","origin":{"crontab":"f7dfe2c3fd318fec","file":"/dev/fd/3","line":2},"crontabs":["f7dfe2c3fd318fec"]}}', '1798893375470803', '1806669375469983', '6441002545209090335'),
('holdfast:job:shop/paused', '1798893368241850', '{"kind":"job","job":{"schedule":"CRON_TZ=Etc/UTC 0 0 1 7 *","registered":"2027-01-02T12:36:08.241Z","since":"2027-01-02T12:36:10.559Z","due":"2027-07-01T00:00:00Z","next":"2028-07-01T00:00:00Z","pauses":[{"since":"2027-01-02T12:36:10.924Z","host":"vm"},{"since":"2027-01-02T12:36:10.122Z","until":"2027-01-02T12:36:10.559Z","host":"vm"}],"runs":[{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:09.777Z","ran_ns":10739984,"outcome":"failed","text":"exit code 3"},{"token":8000000000000001,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:09.341Z","ran_ns":20068800,"outcome":"succeeded","text":"exit code 0"}],"success":"2027-01-02T12:36:09.3610688Z","failure":{"token":8000000000000002,"attempt":1,"manual":true,"host":"vm","started":"2027-01-02T12:36:09.777Z","ran_ns":10739984,"outcome":"failed","text":"exit code 3","output":"disk full"},"group":"shop","origin":{"crontab":"d280c04946e02133","file":"/dev/fd/3","line":2},"crontabs":["d280c04946e02133"]}}', '1798893370933698', '9223372036854775807', '1815585882132769237'),
('holdfast:waits:10c12ac5:calls', '1798893389949895', '{"kind":"waits","waits":[{"host":"caller-host","pid":4242,"program":"caller","name":"shared-agent","kind":"mutex","since_ms":1798893387936,"hold":"154c75776472500f"},{"pid":4243,"program":"waiter","name":"shared-agent","kind":"mutex","since_ms":1798893387936}]}', '1798893399986282', '1798893459981965', '7303276273112502455'),
('holdfast:waits:9197bbb7', '1798893395192959', '{"kind":"waits","waits":[{"id":"a79886b8-0902-1","client":"a79886b8","host":"vm","pid":20605,"program":"holdfast","label":"true","name":"left","kind":"mutex","since_ms":1798893392121,"written_ms":1798893395246,"holds":["a221d45312aef54e"],"seen":"bad2a79bf6cf4431"}]}', '1798893395271539', '1798893455259199', '2241781772709741861'),
('holdfast:waits:9b58243a', '1798893395024517', '{"kind":"waits","waits":[{"id":"8217d244-a362-1","client":"8217d244","host":"vm","pid":20561,"program":"holdfast","label":"true","name":"right","kind":"mutex","since_ms":1798893391941,"written_ms":1798893396134,"holds":["4bb94bdedd300151"],"seen":"bad2a79bf6cf4431"}]}', '1798893396166801', '1798893456155382', '2639376272468668339'),
('holdfast:waits:b7b2b0d5:calls', '1798893389803779', '{"kind":"waits","waits":[{"pid":4242,"program":"caller","name":"private-agent","kind":"mutex","since_ms":1798893387780}]}', '1798893399861879', '1798893459861468', '878338630553275085'),
('latch', '1798893362169479', '{"kind":"latch","count":2,"round":6468680357000857,"updates":"ABb7OwLYNpkAA/LOrxEFUA=="}', '1798893362353971', '9223372036854775807', '5200983656543508593'),
('leader', '16000014000000002', '{"kind":"election","token":8000007000000001,"text":"10.0.0.7:8080","host":"vm","pid":15199}', '1798893383646292', '1798896983645780', '4081234983725676119'),
('opened-latch', '1798893362508334', '{"kind":"latch","round":5210913453247689,"updates":"ABKDTFVWDMkAHfw/9nrsRA=="}', '1798893362651585', '1798896962648037', '7642608990371105123'),
('retried-run', '1798893367202637', '{"kind":"once","token":8000017000000002,"text":"exit code 0","host":"vm","pid":17642,"period_ns":86400000000000,"outcome":"succeeded","took_ns":37149755,"program":"true","retries":1,"delay_ns":379262218,"started":"2027-01-02T12:36:07.624Z","ran_ns":37105340,"earlier":[{"token":8000017000000001,"host":"vm","started":"2027-01-02T12:36:07.202Z","ran_ns":38474151,"outcome":"failed","text":"exit code 1"}]}', '1798893367673956', '1799584567665205', '7771657464260715495'),
('running-run', '1798893361907379', '{"kind":"once","token":8000013000000001,"host":"vm","pid":16530,"period_ns":86400000000000,"took_ns":44876932,"program":"cat","started":"2027-01-02T12:36:01.907Z"}', '1798893361954418', '1799584561954051', '2696510414741220727'),
('running-tick', '1798893365979499', '{"kind":"once","token":8000016000000003,"host":"vm","pid":17448,"period_ns":31536000000000000,"took_ns":51955301,"program":"cat","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":215894936,"started":"2027-01-02T12:36:06.529Z","success":"2027-01-02T12:36:06.014Z","earlier":[{"token":8000016000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-02T12:36:06.298Z","ran_ns":29217166,"outcome":"failed","text":"exit code 1"},{"token":8000016000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-02T12:36:05.979Z","ran_ns":35006920,"outcome":"succeeded","text":"exit code 0"}]}', '1798893366607405', '1838205366606967', '5172229864865898801'),
('shop/overlapping', '1798893375284260', '{"kind":"once","token":8000000000000001,"text":"started with --overlap; the outcome is recorded separately","host":"vm","pid":18251,"period_ns":5000000000,"outcome":"succeeded","took_ns":107359324,"program":"sh","schedule":"CRON_TZ=Etc/UTC */5 * * * * *","tick":"2027-01-02T12:36:15Z","next":"2027-01-02T12:36:20Z","started":"2027-01-02T12:36:15.284Z","ran_ns":107297009}', '1798893375409363', '1806669380403805', '4698775324415551981'),
('succeeded-run', '1798893360794162', '{"kind":"once","token":8000011000000001,"text":"exit code 0","host":"vm","pid":16345,"period_ns":31622400000000000,"outcome":"succeeded","took_ns":36328639,"program":"true","started":"2027-01-02T12:36:00.794Z","ran_ns":36287499}', '1798893360839773', '1831120560839375', '6848474746214383239'),
('succeeded-tick', '1798893363050450', '{"kind":"once","token":8000014000000003,"text":"exit code 0","host":"vm","pid":16849,"period_ns":31536000000000000,"outcome":"succeeded","took_ns":33058301,"program":"true","schedule":"CRON_TZ=Europe/Berlin 0 0 1 3 *","tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","retries":1,"delay_ns":304648180,"started":"2027-01-02T12:36:03.729Z","ran_ns":33015815,"success":"2027-01-02T12:36:03.072Z","earlier":[{"token":8000014000000002,"tick":"2026-02-28T23:00:00Z","next":"2027-02-28T23:00:00Z","host":"vm","started":"2027-01-02T12:36:03.373Z","ran_ns":37032274,"outcome":"failed","text":"exit code 1"},{"token":8000014000000001,"tick":"2026-01-31T23:00:00Z","next":"2027-01-31T23:00:00Z","host":"vm","started":"2027-01-02T12:36:03.05Z","ran_ns":22962071,"outcome":"succeeded","text":"exit code 0"}]}', '1798893363767572', '1838205363767112', '3665394548743008131');
