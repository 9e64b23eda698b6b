# Holdfast. `make` alone lists the targets.

.DEFAULT_GOAL := help
.PHONY: help build test test-all soak release-check chaos lint tidy vuln newest fuzz cover bench bench-peers bench-stores release clients clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F ':.*## ' '{printf "  %-14s %s\n", $$1, $$2}'
	@echo '(*) installs the system packages that it needs, with apt-get'

build: ## build the command into build/holdfast
	CGO_ENABLED=0 go build -trimpath -o build/holdfast ./cmd/holdfast

test: ## run the short tests, which need only Go
	@scripts/test.sh

test-all: ## run the gate: all deterministic tests, with real servers and the race detector (*)
	@scripts/test-all.sh

soak: ## run the slow and real-time tests; STORE=etcd or AREA=cli runs a part, FULL=1 every combination (*)
	@scripts/soak.sh $(AREA)

release-check: ## test other versions, systems and libraries, the packages and the mutants; AREA=compat runs a part (*)
	@scripts/release-check.sh $(AREA)

chaos: ## run faults and print a table; STORE= and FAULT= select a part; SEED=random DURATION=10m overlaps them (*)
ifeq ($(SEED)$(DURATION),)
	scripts/with-servers.sh test/chaos go test -tags soak -count 1 -timeout 90m -run '^Test(Chaos$(if $(FAULT),,|BriefPauses))$$'
else
	scripts/with-servers.sh test/chaos go test -tags soak -count 1 -timeout 0 -run '^TestSeededChaos$$'
endif

lint: ## run gofumpt, vet, staticcheck, shellcheck, ruff, mypy, tsc and ESLint (*)
	@scripts/lint.sh

tidy: ## tidy every Go module, and give them the same versions
	@scripts/tidy.sh

vuln: ## look up the dependencies in the Go vulnerability database
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 work

newest: ## run vet and the gate on the last commit, with the newest version of each Go dependency (*)
	@scripts/newest.sh

fuzz: ## run each fuzz target for FUZZTIME, 10s unless set
	@scripts/fuzz.sh

cover: ## show the statement coverage of the gate, and write build/cover.html (*)
	@scripts/cover.sh

bench: ## run the benchmarks
	go test -run '^$$' -bench . -benchmem work

bench-peers: ## compare with other Redis lock libraries (*)
	-@scripts/install.sh redis-server javac mvn >&2
	cd bench && go run .

bench-stores: ## compare the stores (*)
	scripts/with-servers.sh bench go run . -stores

release: ## build archives and packages into build/release; SYSTEMS=linux/amd64 selects systems (*)
	@scripts/release.sh

clients: ## build a wheel and an npm tarball without the command into build/clients
	@scripts/clients.sh pack

clean: ## remove build/ and Go's test results
	rm -rf build
	go clean -testcache
