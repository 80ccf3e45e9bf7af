# Muster. `make demo` opens a shell on a made-up shop, `make test` passes the tests; both need Go, git and make alone.
# `make help` prints the comments that begin with ##, which every target has, and with ALL=1 the headings that begin with ##@.
# Where Node 26 or newer is, the program also gets its web console.
GO       ?= go
PKGS     ?= ./...
FUZZTIME ?= 60s
ROUNDS   ?= 50
STEPS    ?= 1000000
CONTACTS  ?= 1000000
BENCH_DIR ?= /tmp/muster-bench
PYTHON    ?= python3
# Only the command line chooses these, since the environment may use such names for other things.
TEST :=
PART :=
ALL  :=
LINT_VERSION := v2.16.0
NFPM_VERSION := v2.48.0
VULN_VERSION := v1.11.0
# The commit of the last release, which the gate compares with and upgrades from.
RELEASED := 8ec3ab84
PROGRAM  := muster
VERSION  := $(shell sed -n 's/^const release = "\(.*\)"$$/\1/p' cmd/muster/version.go)
COMMIT   ?= $(shell test -e .git && git describe --always --abbrev=40 --exclude='*' --dirty=-modified)
TARGETS  ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
DIST     ?= dist
WEB      := cmd/console
SITE     := cluster/httpd/console/built/site
VULNDB   ?= https://vuln.go.dev
CORES    := $(shell getconf _NPROCESSORS_ONLN)
# Tests of servers wait for timers and disks more than half of their time, so even two cores run four packages at once.
TEST_JOBS ?= $(if $(filter 1 2 3,$(CORES)),4)

# One set of flags for all builds, so that what one command has compiled serves the next; .ci/run has the same.
# The program is static and stripped, so neither it nor the tests need cgo or DWARF.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(BUILD_FLAGS) $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS))
export CGO_ENABLED := 0
long.race modules: export CGO_ENABLED := 1
# The compiler and the linker would spend a quarter of their time collecting garbage. This changes nothing in their output.
rare_gc = '-toolexec=env GOGC=off GOMEMLIMIT=$1'
RARE_GC := $(call rare_gc,1500MiB)
# A first build must fit in 4 GB, beside the console's. Go runs a compiler on each core, and each may grow to the limit.
# More than four would need a limit near their live memory, which gains nothing, so they keep Go's default.
BUILD_GC = $(if $(filter 1 2 3 4,$(CORES)),$(call rare_gc,600MiB))

##@ Build
.PHONY: build build-console build-packages demo help site generate zones clean

build:            ## builds ./muster, static and stripped; includes the web console if that can be built
	@test -e muster || echo "compiling Muster; the first time takes some minutes"
	@$(MAKE) --no-print-directory -j2 build-console build-packages
	$(GO) build -ldflags='-s -w -X main.commit=$(COMMIT)$(if $(AS_VERSION), -X main.version=$(AS_VERSION))' -o '$(PROGRAM)' ./cmd/muster

build-console:    ## a step of build: the web console, or a note that it is left out
	@$(MAKE) -s console 2>/dev/null || echo "The web console is left out: it needs Node 26 or newer and npm's registry; make console says what is missing."

# With -e, go list does not mind that the embedded files are being written.
build-packages:   ## a step of build: compiles the packages that need not wait for the console
	@$(GO) list -e -deps -f '{{if not .Standard}}{{.ImportPath}} {{.Deps}}{{end}}' ./cmd/muster | \
	awk '!/cluster\/httpd\/console/ { print $$1 }' | xargs $(GO) build $(BUILD_GC)

demo: build       ## builds Muster and opens a shell on a sample shop; without a terminal, runs five queries
	./muster demo

EVERYDAY := demo build test lint site console-check search test-thorough long chaos faults ratios bench performance packages clean
format_help = awk -F ':.*\#\# ' '/^\#\#@ / { printf "\n%s\n", substr($$0, 5) } /^[a-z0-9-]+:/ && NF > 1 { printf "  %-21s %s\n", $$1, $$2 }'

help:             ## lists the everyday targets, or with ALL=1 all
ifdef ALL
	@$(format_help) Makefile
else
	@for target in $(EVERYDAY); do grep "^$$target:" Makefile; done | $(format_help)
	@printf '\nmake help ALL=1 also lists the steps of the gate, and the targets that are seldom needed.\n'
endif

# The underscore hides the folder from Go: it has copies of the sample programs that pages link to.
site: bin/site-tools/installed ## builds the searchable manual in _site, and fails on a broken link; needs Python 3.15
	rm -rf _site
	bin/site-tools/bin/python -B -m sphinx --quiet --fail-on-warning --fresh-env --conf-dir .ci/site --doctree-dir bin/site-cache . _site
	@echo "open _site/index.html"

bin/site-tools/installed: .ci/site/requirements.txt
	$(PYTHON) -m venv --clear bin/site-tools
	bin/site-tools/bin/pip install --quiet --disable-pip-version-check --no-compile --requirement $<
	@touch $@

generate:         ## regenerates the generated files
	$(GO) generate $(PKGS)

zones:            ## renews the time zone tables from the newest tzdata of the Python Package Index; needs pip
	@dir=$$(mktemp -d) && trap 'rm -r "$$dir"' EXIT && python3 -m pip download --quiet --no-deps --dest "$$dir" tzdata && \
	$(GO) run ./query/calendar/gen "$$dir"/tzdata-*.whl query/calendar/zoneinfo.zip

clean:            ## removes the program, packages, the built console and the site
	rm -rf muster dist _site $(SITE)

##@ Test
.PHONY: test test-cases test-promises test-thorough test-rest ratios test-clients

other_modules = $(foreach m,$(shell git ls-files '*/go.mod'),':!$(dir $m)')
test_files = $$(git ls-files '*_test.go' ':!*/testdata/*' $(other_modules))

if_quick = $(if $(filter 1,$(MUSTER_QUICK)),$1)

# These targets judge a change, so they draw the same cases each time. `make search` and the long ones draw new seeds.
test test-promises faults.kill-loads test-rest ratios: export MUSTER_COMMIT_SEED ?= $(shell cat .ci/seed)
SLICE ?= $(shell sh .ci/slice)

# go test would also compile the packages that have no tests, such as the generator of assembly with its large library.
# The quick form also leaves out chaos, whose short tests only check its own tools.
test: export MUSTER_QUICK ?= 1
test:             ## runs the short tests; MUSTER_QUICK=0 for as many rounds as the gate has
	@tested=$$($(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(PKGS)) && \
	$(call if_quick,tested=$$(echo "$$tested" | sed '/clustertest.chaos$$/d') &&) \
	GOGC=300 TMPDIR="$$(sh .ci/scratch)" \
	$(GO) test $(RARE_GC) $(call if_quick,-tags quick) -short -vet=off -timeout 30m $(addprefix -p ,$(TEST_JOBS)) $(TEST_FLAGS) $$tested

test-cases:       ## runs make test without cached results, and prints each test's verdict and seeds, sorted; two runs must print the same
	@$(MAKE) -s test TEST_FLAGS='-json -count=1' | $(GO) run ./cmd/internal/house/gate cases

test-promises:    ## the long tests of the gate: those that promises.md marks CI, the manual's examples, and one SLICE (0 to 5) of the others
	@long=$$($(GO) run ./cmd/internal/house/gate choose $(SLICE) $(test_files)) && \
	$(GO) test -tags sqlite -vet=off -timeout 30m $(addprefix -p ,$(TEST_JOBS)) $(TEST_FLAGS) $$long

test-thorough: test-rest ## all slices of the long tests, and the chosen ones with invariants and the race detector; 20 minutes
	bash .ci/invariants
	bash .ci/race

test-rest:        ## a step of test-thorough: the tests that -short leaves out or shortens, at their full size
	@long=$$($(GO) run ./cmd/internal/house/gate long $(test_files)) && \
	$(GO) test -tags sqlite -vet=off -timeout 30m $$long

ratios:           ## fails if a query takes too long beside plain Go over as many bytes, in the same run
	MUSTER_RATIOS=1 $(GO) test ./cmd/muster -vet=off -count=1 -run TestRatios -v

test-clients:     ## the clients for Python, TypeScript and Go: linters, cases against a server, and their page; needs Python and Node; PARTS=lint
	.ci/small-clients $(PARTS)

##@ Check
.PHONY: lint fmt tidy modules fresh previous-release newest-release

lint: fmt         ## runs gofmt, go vet and a pinned version of golangci-lint
	$(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(LINT_VERSION) run $(PKGS)

fmt:              ## fails if a file is not formatted
	@out=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$out" ]; then echo "not formatted:"; echo "$$out"; exit 1; fi

tidy:             ## fails if go.mod and go.sum are not what `go mod tidy` makes of them; says so if a module cannot be fetched
	@if ! out=$$($(GO) mod tidy -diff); then \
		if [ -z "$$out" ]; then echo "SKIPPED: go.mod was not compared, see above"; else echo "$$out"; echo "run: go mod tidy"; exit 1; fi; fi

modules:          ## fails if a module under bench/ would not build, without compiling its libraries
	MUSTER_MODULES=1 $(GO) test -vet=off -count=1 -timeout 1h -run TestOtherModules ./cmd/internal/house

fresh: generate   ## fails if generated files were not fresh
	@git diff --exit-code --stat

previous-release: ## fails if the last release stores or answers otherwise than this tree, unless the difference is listed; OLD, NEW, ARGS
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && source="$$dir/source" && mkdir "$$source" && \
	git archive -o "$$source.tar" $(RELEASED) && tar -xf "$$source.tar" -C "$$source" && \
	$(if $(OLD),,$(GO) build -C "$$source" -o "$$dir/old" ./cmd/muster &&) $(if $(NEW),,$(GO) build -ldflags='-s -w' -o "$$dir/new" ./cmd/muster &&) \
	$(GO) run ./bench/previous -old "$(or $(OLD),$$dir/old)" -new "$(or $(NEW),$$dir/new)" -source "$$source" $(ARGS)

newest-release:   ## prints the commit of the last release
	@echo $(RELEASED)

##@ The web console
.PHONY: console console-check screenshot console-generate console-program

console: $(SITE)/index.html ## builds the web console, which the next build embeds

# Folders are among the sources, so that a file that was removed counts. A build that fails leaves no older console behind.
$(SITE)/index.html: $(shell find $(WEB)/src -path '*/generated' -prune -o -print) $(wildcard $(WEB)/*.html $(WEB)/public/* $(WEB)/*.json $(WEB)/vite*.ts)
	@rm -rf $(SITE) && mkdir -p $(WEB)/src/api/generated # made later, it would count as a change
	@node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' || { echo "the console needs Node 26 or newer" >&2; exit 1; }
	@echo "building the web console"
	@$(MAKE) -s $(WEB)/node_modules/.package-lock.json
	@cd $(WEB) && npm run --silent build >/dev/null || { rm -rf $(CURDIR)/$(SITE); exit 1; }

$(WEB)/node_modules/.package-lock.json: $(WEB)/package-lock.json
	cd $(WEB) && npm ci --include=dev --ignore-scripts --fetch-retries=1 --loglevel=error >/dev/null

console-check: $(addprefix console-check.,$(or $(PART),browser lint types unit)) ## checks the web console; -j2 runs its parts in parallel; PART=browser, lint, types, unit or slow runs one

console-check.lint: console-generate ## ESLint and Prettier
	cd $(WEB) && npm run --silent lint

console-check.types: console-generate ## the type check, against the API and the tree as they are now
	cd $(WEB) && npm run --silent types

console-check.unit: $(WEB)/node_modules/.package-lock.json | console ## the tests of its logic
	cd $(WEB) && npm run --silent test

console-check.browser: console-program ## the tests in the chromium on PATH, against real servers; ARGS="e2e/data.spec.ts -g cancel" runs some
	cd $(WEB) && MUSTER_BIN=$(CURDIR)/bin/muster npm run --silent e2e -- $(or $(ARGS),--grep-invert @slow)

console-check.slow: ## the tests in Chromium that the gate leaves out: long journeys, 30 segments built by clicks, and each recipe of the cookbook saved
	$(MAKE) console-check PART=browser ARGS='--grep @slow'

console_tool = cd $(WEB) && MUSTER_BIN=$(CURDIR)/bin/muster npm run --silent e2e -- --config playwright.tools.config.ts

screenshot: console-program ## renews docs/how-to/console.png, the builder on the demo, which the README and the manual show
	$(console_tool) screenshot

console-generate: console-program $(WEB)/node_modules/.package-lock.json ## the types of the API and of the tree, for your editor
	cd $(WEB) && MUSTER_BIN=$(CURDIR)/bin/muster npm run --silent generate

console-program: console ## bin/muster with the console, for its tests
	$(GO) build -ldflags='-s -w' -o bin/muster ./cmd/muster

##@ Random tests and the simulation; a failure names the MUSTER_SEED that repeats it
.PHONY: search search-tests search-world simulate-world chaos damage

search:           ## random tests and histories with new seeds, for five minutes or FOR=1h; IN=engine takes one folder, IN=world the simulation
	@$(MAKE) --no-print-directory --keep-going -j2 $(if $(filter world,$(IN)),,search-tests) $(if $(filter-out world,$(IN)),,search-world)

# The simulation has a search of its own, and one test of chaos would outlast a whole search.
searched_files = $$(git ls-files '*_test.go' ':!*/testdata/*' ':!cluster/clustertest/world' ':!cluster/clustertest/chaos' $(other_modules) | grep '^$(IN)')

search-tests:     ## a step of search: saves each failure in bin/test-failures; FOR leaves out the time to compile
	@$(GO) run ./cmd/internal/house/gate search $(or $(FOR),5m) bin/test-failures $(searched_files)

# The nodes' files are kept in memory where that is possible, since most of the time would go into syncing them.
world_test = dir=$$(mktemp -d /dev/shm/muster.XXXXXX 2>/dev/null || mktemp -d) && trap 'rm -rf "$$dir"' EXIT && cd cluster/clustertest/world && \
	$(GO) test -vet=off -count=1 -timeout 0 -parallel 2 -exec "env GOGC=400 TMPDIR=$$dir"

search-world:     ## a step of search: saves each failure in bin/world-failures; NODES=One or Three; ARGS
	@$(world_test) -run 'TestSearch$(if $(NODES),On$(NODES))' -for $(or $(FOR),5m) -save '$(CURDIR)/bin/world-failures' $(ARGS)

simulate-world:   ## the committed and saved histories of a shop against eight laws; NODES=One or Three; HISTORY=FILE plays one and prints what happens; ARGS
ifdef HISTORY
	@$(world_test) -run TestReplay -history '$(abspath $(HISTORY))' $(ARGS)
else
	@$(world_test) -run 'TestWorldOn$(NODES)$(if $(NODES),,|TestSavedHistories)' -all $(ARGS)
endif

chaos:            ## every numbered fault test of the cluster in full; SCALE=0.2 takes a fifth of the rounds on real processes
	MUSTER_CHAOS=1 MUSTER_CHAOS_SCALE=$(SCALE) $(GO) test -p 1 -parallel 3 -count=1 -timeout 1h -v -run '^TestFault[0-9]' \
		$$(git grep -l '^func TestFault[0-9]' -- '*_test.go' | sed 's|^|./|; s|/[^/]*$$||' | sort -u)

damage:           ## harms a file of a data folder in each of ROUNDS rounds, starts it, and follows what the refusals advise
	MUSTER_DAMAGE=$(ROUNDS) $(GO) test -count=1 -timeout 1h -v -run 'TestDamage$$' ./cluster/api

##@ Beside other software
.PHONY: clients differential limits

clients: build    ## installs real drivers, runs them against a server with TLS and login, and follows the page for developers; needs Python 3.15, and skips four clients without python3.14 and python3.11
	python3 -B bench/clients/table.py
	python3 -B bench/clients/page.py
	python3 -B bench/clients/postgres.py
	python3 -B bench/clients/failover.py
	python3 -B bench/clients/tracking.py

differential:     ## 20,000 random STATEMENTS in every way that they can run, and these and 5,000 WRITES against PostgreSQL and DuckDB, which it installs; REWRITE=1 also records the gate's answers
	test -x "$$(pg_config --bindir)/initdb" || apt-get install -y postgresql
	test -x "$$HOME/.cache/muster-tests/bin/pip" || python3 -m venv "$$HOME/.cache/muster-tests"
	"$$HOME/.cache/muster-tests/bin/pip" install --quiet --disable-pip-version-check duckdb==2.0.1
	MUSTER_PYTHON="$$HOME/.cache/muster-tests/bin/python" $(GO) test -count=1 -timeout 1h -v ./cluster/server/pgd -run 'PostgreSQL$$|EveryWay' -postgresql "$$(pg_config --bindir)" -statements $(or $(STATEMENTS),20000) -writes $(or $(WRITES),5000) $(if $(REWRITE),-rewrite)

limits: build     ## input just below and ten times past each reader's limit, under --memory 512; needs Python 3.15, psql and GNU time
	python3 -B bench/clients/limits.py

##@ Measure
.PHONY: performance

performance: build bin/peers/installed ## the figures of performance.md, beside DuckDB and ClickHouse; one to two hours; RECORD=1 writes them into the manual
	$(GO) run ./bench/performance -muster '$(abspath $(PROGRAM))' -python bin/peers/bin/python -contacts $(CONTACTS) -dir '$(BENCH_DIR)' \
		$(if $(RECORD),-record bench/results/performance.json) $(ARGS)
	$(if $(RECORD),$(GO) test -vet=off ./bench/results -rewrite)

bin/peers/installed: bench/performance/requirements.txt
	$(PYTHON) -m venv --clear bin/peers
	bin/peers/bin/pip install --quiet --disable-pip-version-check --no-compile --requirement $<
	@touch $@

##@ Release
.PHONY: packages test-deb vuln record-data

packages: console ## archives for TARGETS, a .deb for those of Linux, and SHA256SUMS, in DIST; each target compiles for some minutes
	VERSION=$(VERSION) NFPM='$(GO) run github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM_VERSION)' cmd/muster/packaging/build.sh '$(DIST)' $(TARGETS)

test-deb:         ## installs, starts, upgrades and removes the .deb in a fresh Debian root; needs root, debootstrap and systemd-container
	@dir=$$(mktemp -d) && trap 'rm -r "$$dir"' EXIT && for release in 1 2; do \
		PACKAGE_RELEASE=$$release $(MAKE) --no-print-directory packages DIST="$$dir" TARGETS=linux/$$($(GO) env GOHOSTARCH) || exit; \
	done && cmd/muster/packaging/debian/try.sh $(or $(OLD),"$$dir"/*-1_*.deb) "$$dir"/*-2_*.deb

vuln:             ## fails if the program calls code with a published vulnerability, or if the database VULNDB cannot be reached
	@VULNDB='$(VULNDB)' GOVULNCHECK='$(GO) run golang.org/x/vuln/cmd/govulncheck@$(VULN_VERSION)' cmd/muster/packaging/vuln.sh

record-data:      ## records a data folder and a backup of the release whose program is OLD, for the tests of upgrades; MEMBERS=3 records a cluster
	$(GO) test -vet=off -count=1 -run 'TestRecord$$' ./cluster/clustertest/recorded \
		-program '$(abspath $(or $(OLD),$(error name the program of the release with OLD=FILE)))' -members $(or $(MEMBERS),0)

# `make long TEST=soak` runs the rule long.soak, and so on. To add a choice, add a rule with its comment.
##@ Chosen by a parameter
.PHONY: long faults bench $(shell sed -n 's/^\([a-z-]*\.[a-z0-9-]*\):.*\#\# .*/\1/p' Makefile)

list_choices = sed -n 's/^$1\.//p' Makefile | $(format_help)

long: $(TEST:%=long.%) ## runs the long test TEST, such as a soak, the fuzzers or a real Kafka; without TEST, lists them
	@$(if $(TEST),,$(call list_choices,$@))

faults: $(TEST:%=faults.%) ## runs the fault test TEST, such as kills or bad disks; without TEST, lists them
	@$(if $(TEST),,$(call list_choices,$@))

bench: $(PART:%=bench.%) ## runs the benchmark PART; without PART, lists them
	@$(if $(PART),,$(call list_choices,$@))

long.% faults.% bench.% console-check.%:
	@echo "make $(basename $@) has no choice $*, but these:" >&2 && $(call list_choices,$(basename $@)) >&2 && false

long.all:         ## runs all tests at full size
	$(GO) test -tags sqlite -vet=off -timeout 30m $(PKGS)

long.race:        ## the tests under the race detector; slabs come from the Go heap
	$(GO) test -race -tags sqlite -timeout 60m -p 1 $(PKGS)

long.invariants:  ## the tests with invariant checks: heap slabs, poison, valid() at each Apply
	$(GO) test -tags invariants,sqlite -timeout 30m $(PKGS)

long.soak:        ## kill -9 rounds of a load, and random bases against the oracle, for an hour
	MUSTER_SOAK=1 $(GO) test -tags sqlite -count=1 -timeout 2h ./cmd/muster ./engine/...

long.soak-tenants: ## a quiet base beside endless loads and 100 greedy clients, on a server with 1,024 MiB; ten minutes, or FOR=30s
	MUSTER_SOAK_TENANTS=$(or $(FOR),10m) $(GO) test -count=1 -timeout 0 -v -run 'TestQuietTenantBesideAGreedyOne$$' ./cluster/clustertest/chaos

long.soak-cluster: ## three nodes do everything at once; their memory, disk, files and goroutines must level off; an hour, or FOR=4h
	MUSTER_SOAK_CLUSTER=$(or $(FOR),1h) $(GO) test -count=1 -timeout 0 -v -run 'TestSoakLevelsOff$$' ./cluster/clustertest/chaos

long.waiting-mails: ## five million MAILS wait on a server with little memory, for a segment and for events, through unsubscribes and a kill; five minutes
	MUSTER_WAITING_MAILS=$(or $(MAILS),5000000) $(GO) test -count=1 -timeout 0 -v -run 'TestMillionsOfWaiting' ./cluster/clustertest/chaos

long.shops-year:  ## a shop's year on one node and on three, with SEEDS=20 seeds: the numbers and the mails are those of its truth
	MUSTER_SHOP_WEEKS=52 $(GO) test -count=$(or $(SEEDS),20) -timeout 6h -v -run 'TestShopsYear' ./cluster/clustertest/chaos

long.fuzz:        ## every fuzz target for FUZZTIME, then random bases against the oracle for FUZZTIME
	@bash .ci/fuzz "$(FUZZTIME)"

long.fuzz-frontends: ## the fuzz targets of all decoders of strangers' bytes, for FUZZTIME each, JOBS (default 2) side by side
	@bash .ci/fuzz-frontends "$(FUZZTIME)" "$(or $(JOBS),2)"

long.matrix:      ## every combination of roles × every request of docs/reference/access.md × each protocol
	MUSTER_MATRIX=all $(GO) test -count=1 -v -run 'TestMatrix$$' ./cluster/flightd

long.walk-living: ## STEPS random writes and moves of the clock under live segments, against the oracle and a second replica
	cd cluster/live && MUSTER_STEPS=$(STEPS) $(GO) test -count=1 -timeout 0 -v -run 'TestWalk$$'

long.model-guards: ## the guards of triggers against their model, on ROUNDS random histories in virtual time
	MUSTER_GUARD_HISTORIES=$(ROUNDS) $(GO) test -count=1 -timeout 1h -v -run TestGuardsAgainstModel ./cluster/live/trigger

long.differential-cluster: ## all scripts and FOR (default 5m) of random bases through four nodes whose groups move, against one node
	MUSTER_CLUSTER_TIME=$(or $(FOR),5m) $(GO) test -count=1 -timeout 0 -v -run 'TestDifferential$$' ./cluster/clustertest/readtest

long.cross:       ## builds for arm64, where no assembly of ours runs, and tests the kernels without it here
	GOOS=linux GOARCH=arm64 $(GO) build -o /dev/null ./cmd/muster
	GOOS=darwin GOARCH=arm64 $(GO) build -o /dev/null ./cmd/muster
	GOOS=linux GOARCH=arm64 $(GO) vet ./storage/...
	GOOS=darwin GOARCH=arm64 $(GO) vet ./storage/...
	$(GO) test -tags noasm ./storage/kernel

long.arm64:       ## the fixed hashes of states and answers on arm64; needs qemu-user
	GOOS=linux GOARCH=arm64 $(GO) test -exec qemu-aarch64 -count=1 -run TestFault32HashVectors ./engine/enginetest

long.follow: build ## keeps a base equal to a real PostgreSQL for ten nights, and compares the cost of a million ROWS with that of a CSV
	test -x "$$(pg_config --bindir)/initdb" || apt-get install -y postgresql
	python3 -B bench/clients/follow.py $(or $(ROWS),1000000)

long.copy:        ## keeps a real PostgreSQL equal to a base from its feed of changes, through kills of three nodes and of the consumer
	test -x "$$(pg_config --bindir)/initdb" || apt-get install -y postgresql
	test -x "$$HOME/.cache/muster-tests/bin/pip" || python3 -m venv "$$HOME/.cache/muster-tests"
	"$$HOME/.cache/muster-tests/bin/pip" install --quiet --disable-pip-version-check psycopg
	MUSTER_PYTHON="$$HOME/.cache/muster-tests/bin/python" $(GO) test -count=1 -v ./cmd/muster -run TestDocsKeepACopy -postgresql "$$(pg_config --bindir)"

long.kafka:       ## a million EVENTS from a real Kafka through kills of three nodes, their rate beside HTTP, and Debezium; needs Java, Maven, PostgreSQL
	MUSTER_KAFKA=$(or $(EVENTS),1000000) $(GO) test -count=1 -timeout 1h -v -run 'TestReal(Kafka|Debezium)' ./cluster/clustertest/chaos

long.alerts:      ## promtool checks the rules, the dashboard's queries and the metrics, and each alert fires, most on scrapes of real faults; three minutes
	MUSTER_ALERTS=1 $(GO) test -count=1 -timeout 30m -v -run 'TestAlertsFire$$' ./cluster/clustertest/chaos

long.handbook:    ## follows the operators' handbook in network namespaces under load, and upgrades the release before by it; as root, on Debian
	MUSTER_HANDBOOK=1 $(GO) test -count=1 -timeout 30m -v -run 'TestHandbook' ./cluster/clustertest/chaos

faults.raft:      ## the faults of a group of three in virtual time, at full size; some minutes
	MUSTER_CHAOS=1 $(GO) test -count=1 -timeout 30m -run 'TestFault[0-9]|TestFailoverTime' ./cluster/replica

faults.feeds:     ## 5,000 cuts, a restore of a million contacts, and watches, a trigger and schema changes through faults; some minutes
	MUSTER_CHAOS=1 $(GO) test -count=1 -timeout 30m -p 1 -parallel 1 -run 'TestFault(29|36)|TestTransitionsSurviveFaults|TestSchemaChangesThroughFailures' ./cluster/node ./cluster/clustertest

faults.disks:     ## disks that were rolled back unnoticed: the replicas that are outvoted are kept and can be read
	MUSTER_CHAOS=1 $(GO) test -count=1 -run 'TestOutvotedReplicaIsKept|TestLeaderNamesAForgetfulFollower' ./cluster/clustertest

faults.sick-nodes: ## writes go on within 10 s beside a cut link, and beside a node without disk or memory
	MUSTER_CHAOS=1 $(GO) test -count=1 -p 1 -parallel 1 -v -run 'TestCutLink|TestNodeThatCannotDial|TestFullDisk|TestFullNode|TestFault(09|13|14)' ./cluster/clustertest ./cluster/clustertest/chaos

faults.kill-loads: ## kill -9 of a server during loads, writes and changes of types
	$(GO) test -vet=off -timeout 30m -run '^TestKill' ./cmd/muster

faults.kill-living: ## ROUNDS rounds of kill -9 of server, watchers and webhook receiver; what they hold must equal the members
	MUSTER_KILL_LIVING=$(ROUNDS) $(GO) test -count=1 -timeout 1h -v -run 'TestKillLiving$$' ./cmd/muster

faults.kill-guards: ## 100 rounds, or KILLS, of kill -9 on three nodes; triggers with guards send no mail too many and miss none
	MUSTER_KILL_GUARDS=$(or $(KILLS),100) $(GO) test -count=1 -timeout 1h -v -run 'TestFault41GuardsSurviveKills$$' ./cluster/clustertest/chaos

faults.kill-identity: ## 20 rounds, or KILLS, of kill -9 on three nodes while visitors log in; each event ends with the right contact, once
	MUSTER_KILL_IDENTITY=$(or $(KILLS),20) $(GO) test -count=1 -timeout 1h -v -run 'TestFault42IdentitySurvivesKills$$' ./cluster/clustertest/chaos

faults.planted:   ## plants a fault for each law, which the saved histories must catch, or with AGAINST=drawn the committed seeds
	cd cluster/clustertest/world && $(GO) test -vet=off -count=1 -timeout 0 -run TestPlantedFaults -plants $(or $(AGAINST),saved)

faults.processes: ## the same world on real servers, with HISTORIES=5 on one node and on three; a minute or two each
	MUSTER_WORLD_HISTORIES=$(or $(HISTORIES),5) $(GO) test -count=1 -timeout 0 -v -run TestWorldOfProcesses ./cluster/clustertest/chaos

bench.overview:   ## muster bench: load, memory, restart and queries on CONTACTS generated contacts
	$(GO) run ./cmd/muster bench --contacts $(CONTACTS) --dir $(BENCH_DIR) --clients 5s

# Most benchmarks are parts of bench/performance, whose -help lists what ARGS may have.
measure_part = $(GO) run ./bench/performance -muster '$(abspath $(PROGRAM))' -contacts $(CONTACTS) -dir '$(BENCH_DIR)' -passes 1 -parts $(@:bench.%=%)

bench.live: CONTACTS = 10000000
bench.live: build ## writes, restarts, a load and the steady state with 1,000 live segments; a quarter of an hour and 10 GB of disk
	$(measure_part) $(ARGS)

bench.contact: build ## the segments of single contacts, among 1,000 of all kinds
	$(measure_part) $(ARGS)

bench.batches: build ## what small batches of events from many clients cost; ARGS="-beside PROGRAM" compares with an earlier program
	$(measure_part) -turn 3s $(ARGS)

bench.sends: build ## what a send to half of ten times CONTACTS costs beside a load of its events and a campaign, and its pages
	$(measure_part) $(ARGS)

bench.frontends: build ## TLS, Flight SQL, PostgreSQL's protocol and tracking beside plain HTTP and COPY, and latency beside stalled clients; some minutes
	$(measure_part) $(ARGS)
	python3 -B bench/clients/export.py

bench.export:     ## rows a second through HTTP to clients of several kinds, over the base that PART=overview has loaded
	MUSTER_BENCH_DATA=$(abspath $(BENCH_DIR)/data-$(CONTACTS)-20) $(GO) test ./cmd/muster -run xxx -bench Export -benchtime 7x

bench.flood:      ## latency and memory of a server on loopback while clients stall and flood each of its ports; five minutes, Linux with chrt
	MUSTER_FLOOD=$(or $(EACH),5s) $(GO) test -count=1 -v -run 'TestFloods$$' ./cmd/muster

bench.cluster:    ## three nodes in turns with one: queries, events, fail-over, moves, idle CPU and memory
	cd cluster/clustertest/chaos && MUSTER_BENCH_CLUSTER=$(CONTACTS) $(GO) test -count=1 -timeout 30m -run TestFigures

bench.voters:     ## 16 groups of three voters beside 16 of one: entries a second, reads on a follower, idle cost; 30 seconds
	$(GO) test ./cluster/replica -run xxx -bench ThreeVoters -benchtime 10x

bench.watch:      ## from a write to its transition, at the leader and through a node without data
	$(GO) test ./cluster/clustertest -run xxx -bench WatchHop -benchtime 2000x

bench.kafka:      ## the rate of a million EVENTS from a real Kafka, beside HTTP
	MUSTER_KAFKA=$(or $(EVENTS),1000000) $(GO) test -count=1 -timeout 1h -v -run 'TestRealKafkaRate$$' ./cluster/clustertest/chaos

bench.console: console-program ## from an edit in the builder to the new count on the screen; on the demo, SERVER=http://127.0.0.1:PORT or DATA=FOLDER; BASE, CONDITION
	$(if $(DATA),export DATA='$(abspath $(DATA))' &&) $(console_tool) edit-to-count

bench.console-wide: console-program ## the same on a new wide base of CONTACTS contacts; it stays in BENCH_DIR/console-wide
	cd $(WEB) && MUSTER_BIN=$(CURDIR)/bin/muster node scripts/wide-base.js $(CONTACTS) '$(abspath $(BENCH_DIR))/console-wide'
	export DATA='$(abspath $(BENCH_DIR))/console-wide' && $(console_tool) edit-to-count
