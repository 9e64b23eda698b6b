# Holdfast. `make` alone lists the targets.

.DEFAULT_GOAL := help
.PHONY: help build test soak lint fuzz cover bench bench-peers release clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F ':.*## ' '{printf "  %-14s %s\n", $$1, $$2}'

build: ## build the command into build/holdfast
	CGO_ENABLED=0 go build -trimpath -o build/holdfast ./cmd/holdfast

test: ## run the gate: the deterministic tests, real Redis included
	@scripts/test.sh

soak: ## run the slow and real-time tests; AREA=redis runs one area
	@scripts/soak.sh $(AREA)

lint: ## run gofumpt, vet, staticcheck, shellcheck and apidiff
	@scripts/lint.sh

fuzz: ## run each fuzz target for FUZZTIME, 10s unless set
	@scripts/fuzz.sh

cover: ## show the statement coverage of the gate, and write build/cover.html
	@scripts/cover.sh

bench: ## run the benchmarks
	go test -run '^$$' -bench . -benchmem ./...

bench-peers: ## compare with other Redis lock libraries and print Markdown tables
	cd bench && go run . -markdown

release: ## build the command for all systems into build/
	@scripts/release.sh

clean: ## remove build/ and this module's test results
	rm -rf build
	go clean -testcache
