package agentcmd

const agentHelp = `Agent keeps locks for programs in Python, Node and other languages, and serves
them over HTTP. It runs COMMAND with HOLDFAST_AGENT and HOLDFAST_AGENT_TOKEN
set, forwards signals to it, and serves until it has exited.`

const agentExamples = `  holdfast agent -- python3 app.py
  holdfast agent --store redis://redis.example -- gunicorn app:app

  export HOLDFAST_AGENT_TOKEN=$(cat /etc/holdfast/agent-token)
  holdfast agent --store redis://redis.example --listen 127.0.0.1:7421`

const agentNotes = `The command also starts if the store is unreachable. After its exit, its
remaining processes get new locks for another 30s.

With --listen, the agent serves programs that something else starts. Set
HOLDFAST_AGENT_TOKEN to the same random text of at least 16 characters for both.
This needs a store with a server. After SIGINT or SIGTERM, the agent refuses new
leases and exits when the others have ended, or at a second signal. It serves
/healthz, /readyz and /metrics without a token.

Exit codes, apart from those of the command:
    0  a signal stopped an agent with --listen
   64  invalid flag, value, token or TLS file
   69  the address is in use, or the embedded store cannot be opened
   77  the store refused the agent`
