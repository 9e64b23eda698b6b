openapi: 3.1.0
info:
  title: Holdfast agent
  version: "1"
  description: >-
    Leases on distributed locks. Durations are seconds, and bodies are at most 16 KiB. Every request
    is safe to repeat, and a field that is null has its default. A client must follow the rules in README.md.
servers:
  - url: http://127.0.0.1:7421
security:
  - token: []
paths:
  /v1/leases/{id}:
    parameters:
      - $ref: "#/components/parameters/id"
    put:
      operationId: acquire
      summary: Acquire a lease, or go on waiting for it
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Spec" }
      responses:
        "200": { $ref: "#/components/responses/Grant" }
        "202":
          description: Repeat the request within 3 s. The call keeps its place. The reply has a body only if the call is in a deadlock.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Warnings" }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      operationId: release
      summary: Release a lease, or stop waiting for it
      requestBody:
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Report" }
      responses:
        "204":
          description: >-
            The lease was valid until now. The agent retries a release that the store has not confirmed.
            It records a run's outcome first, for up to two TTLs, so repeat that request after the code unavailable.
        default: { $ref: "#/components/responses/Problem" }
  /v1/leases/{id}/renew:
    parameters:
      - $ref: "#/components/parameters/id"
    post:
      operationId: renew
      summary: Get a new deadline for a lease
      responses:
        "200": { $ref: "#/components/responses/Grant" }
        default: { $ref: "#/components/responses/Problem" }
  /v1/leases/{id}/stall:
    parameters:
      - $ref: "#/components/parameters/id"
    post:
      operationId: stall
      summary: End the lease of a leader whose progress timeout has passed. It needs the feature stall.
      description: The caller keeps that timeout itself, so that a reset needs no request, and stops renewing when it passes.
      responses:
        "204": { description: "The lease has ended, with the code no_progress unless it had ended before. The lock stays until its release or expiry." }
        default: { $ref: "#/components/responses/Problem" }
  /v1/leases/{id}/detach:
    parameters:
      - $ref: "#/components/parameters/id"
    post:
      operationId: detach
      summary: End a detachable lease but keep its lock for one TTL. Stop relying on the lease before you ask.
      responses:
        "200":
          description: A repeated request gets the same handle for two minutes.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Detached" }
        "202": { description: Repeat the request. }
        default: { $ref: "#/components/responses/Problem" }
  /v1/leases/{id}/adopt:
    parameters:
      - $ref: "#/components/parameters/id"
    put:
      operationId: adopt
      summary: Take over a detached lock, which uses up its handle. If nobody collects the lease within its TTL, the lock is released.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Adoption" }
      responses:
        "200": { $ref: "#/components/responses/Grant" }
        "202": { description: Repeat the request. }
        default: { $ref: "#/components/responses/Problem" }
  /v1/leader:
    get:
      operationId: leader
      summary: Look up the leader of an election
      parameters:
        - { name: name, in: query, required: true, schema: { type: string } }
        - { name: token, in: query, schema: { type: string }, description: Wait up to 20 s while this is the leader's token. }
      responses:
        "200":
          description: The leader
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Leader" }
        default: { $ref: "#/components/responses/Problem" }
  /v1/holders:
    get:
      operationId: holders
      summary: Look up the holders of a lock
      parameters:
        - { name: name, in: query, required: true, schema: { type: string } }
      responses:
        "200":
          description: The holders, of which a free lock has none
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Holders" }
        default: { $ref: "#/components/responses/Problem" }
  /v1/hello:
    post:
      operationId: hello
      summary: Check that the agent suits the program
      requestBody:
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Hello" }
      responses:
        "200":
          description: The program may use this agent.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/HelloReply" }
        default: { $ref: "#/components/responses/Problem" }
  /v1/batch:
    post:
      operationId: batch
      summary: Acquire, renew and release many leases without waiting. The body may have 4 MiB.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Batch" }
      responses:
        "200":
          description: The replies, in the order of the requests
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BatchReply" }
        default: { $ref: "#/components/responses/Problem" }
  /v1/stream:
    post:
      operationId: stream
      summary: Turn the connection into lines of JSON. It needs the feature stream, and HTTP/1.1.
      parameters:
        - { name: Connection, in: header, required: true, schema: { const: Upgrade } }
        - { name: Upgrade, in: header, required: true, schema: { const: holdfast } }
      requestBody:
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Stream" }
      responses:
        "101":
          description: >-
            Send any number of Lines of up to 32 KiB, each followed by a line feed. Each gets a LineReply within 100 ms, in
            any order. The agent reads no further while 1,000 are open, and closes the connection when it begins to stop.
        default: { $ref: "#/components/responses/Problem" }
  /v1/poll:
    post:
      operationId: poll
      summary: Keep a caller's waits alive, and wait up to 2 s until one of its requests is worth repeating
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Poll" }
      responses:
        "200":
          description: Poll again within 3 s, or the caller's waits are abandoned.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PollReply" }
        default: { $ref: "#/components/responses/Problem" }
components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: The value of HOLDFAST_AGENT_TOKEN }
  parameters:
    id:
      name: id
      in: path
      required: true
      description: A random ID that the caller draws for each acquisition
      schema: { type: string, pattern: '^[\w-]{16,64}$' }
  responses:
    Grant:
      description: The caller holds the lease.
      content:
        application/json:
          schema: { $ref: "#/components/schemas/Grant" }
    Problem:
      description: |
        | Status | Meaning | Codes |
        | --- | --- | --- |
        | 400 | The request is wrong, and has changed nothing. | `invalid` |
        | 401 | The token is missing or wrong. | `unauthorized` |
        | 404 | There is no such method and path. | `not_found` |
        | 409 | The lease cannot be granted. | `held`, `deadlock` (a call without a limit would wait for the `holdfast run` that started its program), `not_due`, `exhausted` (no attempt is left), `kind` (the name is in use as another kind or with another limit), `corrupt` |
        | 410 | The lease or the wait has ended. | `lost`, `revoked`, `max_hold`, `no_progress`, `expired`, `abandoned`, `released`, `detached`, `unknown`, or the code with which its PUT failed |
        | 413 | The body is too large. | `too_large` |
        | 503 | The store or the agent cannot serve the request. | `unavailable`, `refused`, `stopping`, `full` |

        After a PUT has failed, another attempt needs a new ID.
      content:
        application/json:
          schema: { $ref: "#/components/schemas/Problem" }
  schemas:
    Spec:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: { type: string, minLength: 1, maxLength: 1024, description: The limit is in bytes of UTF-8. }
        kind: { type: string, enum: [mutex, read, write, permit, election, once], default: mutex }
        ttl: { type: number, exclusiveMinimum: 0, maximum: 3600, description: "The default is the parameter ttl of the store's URL, or else 30." }
        wait: { type: number, minimum: 0, maximum: 1000000000, description: 0 tries once. The default is no limit. }
        max_hold: { type: number, minimum: 0.1, maximum: 1000000000, description: The lease ends this long after the grant. }
        fair: { type: boolean, description: Serves the callers of a mutex in order of arrival. }
        limit: { type: integer, minimum: 1, maximum: 10000, description: The limit of a semaphore. The kind permit requires it. }
        permits: { type: integer, minimum: 1, maximum: 1000, default: 1 }
        value: { type: string, maxLength: 4096, description: What the leader of an election publishes. The limit is in bytes. }
        schedule: { type: string, description: "A cron expression. The kind once takes its current tick, and requires either this or every." }
        tick: { type: string, format: date-time, description: "The tick to take, if the caller's scheduler knows it. It requires next and schedule, which may then be any text." }
        next: { type: string, format: date-time, description: The tick after that one }
        local_zone: { type: boolean, description: "The tick depends on the machine's zone, which is the first word of schedule. A tick that only this zone has is refused." }
        job: { type: string, description: What the kind once runs. A call that would skip because of another job's run is refused. It is stored. }
        every: { type: number, minimum: 1, maximum: 31622400, description: The period of the kind once }
        attempts: { type: integer, minimum: 1, maximum: 100, default: 1, description: "Without it, a period whose run has failed gives not_due instead of exhausted." }
        label: { type: string, maxLength: 256, description: Describes the caller to operators. It needs the feature label. The limit is in bytes. }
        release_at_exit: { type: boolean, description: A private agent releases the lease once its program or worker thread has exited. Other agents ignore it. }
        ahead: { type: boolean, description: "Makes one attempt, which passes no waiter and takes no place in a queue. It needs the feature ahead, and the kind mutex, read or write." }
    Adoption:
      type: object
      required: [handle]
      additionalProperties: false
      properties:
        handle: { type: string, description: "One from detach, from Go's Lease.Detach or from holdfast acquire" }
        ttl: { type: number, minimum: 0, maximum: 3600, description: The default is that of the lease that was detached. }
        max_hold: { type: number, minimum: 0.1, maximum: 1000000000 }
        label: { type: string, maxLength: 256 }
        release_at_exit: { type: boolean }
    Detached:
      type: object
      required: [handle]
      properties:
        handle: { type: string, description: "Whoever has it can release the lock, so keep it out of logs." }
    Grant:
      type: object
      required: [token, valid]
      properties:
        id: { type: string, description: The ID of the request. A batch has it in the Result instead. }
        token: { type: string, description: The fencing token. It is a 64-bit integer that can exceed 2^53. }
        valid: { type: number, description: How long after the request was sent the lease is valid }
        tick: { type: string, format: date-time }
        attempt: { type: integer }
        final: { type: boolean, description: The lease reaches max_hold at this deadline. }
        name: { type: string, description: The name of an adopted lock }
        detachable: { type: boolean, description: "It is a mutex, and the store can detach locks. Renewals leave this out." }
        warnings: { type: array, items: { type: string }, description: Likely mistakes. Show each text once. }
    Warnings:
      type: object
      required: [warnings]
      properties:
        warnings: { type: array, items: { type: string }, description: Show each text once. }
    Report:
      type: object
      description: How the lease has ended. Only ticks and periods record an outcome.
      additionalProperties: false
      properties:
        outcome:
          type: string
          enum: [succeeded, failed, interrupted, not_started]
          default: interrupted
          description: not_started uses up no attempt.
        details: { type: string, description: Up to 4096 bytes for operators }
        no_handle: { type: boolean, description: "The caller has given up on a detach, so release the lock even if it was detached." }
        no_progress: { type: boolean, description: "Acts as a stall before the release, and needs the same feature." }
    Leader:
      type: object
      required: [token, value]
      properties:
        token: { type: string, description: It is "0" if there is no leader. }
        value: { type: string }
    Problem:
      type: object
      required: [code, error]
      properties:
        code: { type: string }
        error: { type: string, description: A message for people }
        holder: { type: object, $ref: "#/components/schemas/Holder", description: "With the code held, after a wait that has timed out, if the holder is known" }
        warnings: { type: array, items: { type: string } }
    Holders:
      type: object
      required: [holders]
      properties:
        holders: { type: array, items: { $ref: "#/components/schemas/Holder" } }
    Holder:
      type: object
      description: Only the kind is known of another library's holder.
      required: [kind, host, pid, program, label]
      properties:
        kind: { type: string, enum: [mutex, read, write, permit] }
        host: { type: string }
        pid: { type: integer }
        program: { type: string }
        label: { type: string }
    Hello:
      type: object
      additionalProperties: false
      properties:
        store: { type: string, deprecated: true, description: The agent ignores it. }
    HelloReply:
      type: object
      required: [version, features, warnings]
      properties:
        version: { type: string }
        features: { type: array, items: { type: string, enum: [ahead, every, handles, label, release_at_exit, stall, stream] } }
        warnings: { type: array, items: { type: string } }
    Batch:
      type: object
      additionalProperties: false
      properties:
        caller: { type: string, pattern: '^[\w-]{16,64}$', description: A random ID for the waits that are polled together. Only renewals and stalls need none. }
        program: { type: string, description: The name of the calling program }
        pid: { type: integer }
        linger: { type: boolean, description: Wait up to 100 ms for the result if there is only one request. }
        requests: { type: array, maxItems: 10000, items: { $ref: "#/components/schemas/Operation" } }
    Operation:
      type: object
      required: [op, id]
      additionalProperties: false
      properties:
        op: { type: string, enum: [acquire, renew, stall, release, detach, adopt] }
        id: { type: string, pattern: '^[\w-]{16,64}$' }
        body: { type: object, description: "A Spec for acquire, an Adoption for adopt, and a Report for release" }
        within: { type: array, maxItems: 100, items: { type: string }, description: The IDs of the leases that the calling code holds. Deadlocks are found with them. }
    BatchReply:
      type: object
      required: [replies]
      properties:
        replies: { type: array, items: { $ref: "#/components/schemas/Result" } }
    Result:
      type: object
      required: [id, status]
      properties:
        id: { type: string, description: The ID of the request }
        status: { type: integer, description: That of the single request. After 202 a poll says when to repeat it. }
        body: { type: object, description: "A Grant, a Detached or a Problem. It is a Warnings for an acquisition that waits in a deadlock, and for a release whose outcome was not recorded." }
    Stream:
      type: object
      additionalProperties: false
      properties:
        program: { type: string }
        pid: { type: integer }
    Line:
      description: An Operation with two more fields. It acts as a batch of that one request, with linger.
      required: [caller]
      properties:
        "n": { type: integer, description: A number above 0 that the reply repeats }
        caller: { type: string, pattern: '^[\w-]{16,64}$' }
    LineReply:
      description: A Result with one more field
      required: ["n"]
      properties:
        "n": { type: integer, description: It is 0 if the line could not be read. }
    Poll:
      type: object
      required: [caller]
      additionalProperties: false
      properties:
        caller: { type: string, pattern: '^[\w-]{16,64}$' }
        cursor: { type: string, description: That of the last reply }
    PollReply:
      type: object
      required: [cursor, ready, all]
      properties:
        cursor: { type: string }
        ready: { type: array, items: { type: string }, description: The IDs whose requests to repeat }
        all: { type: boolean, description: A reply may have been lost. Repeat every request that has got 202. }
