# What one does with Quorumail's sources. A bare "make" lists it.

FUZZTIME  ?= 5s
BENCHTIME ?= 1s
CORES     := $(shell nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)
PACKAGES  ?= $(shell expr $(CORES) + 3)
# The program is built without cgo and without this folder's path, and so are its tests: else everything would be compiled twice.
export CGO_ENABLED = 0
export GOFLAGS := $(filter-out -trimpath,$(shell go env GOFLAGS 2>/dev/null)) -trimpath
VERSION   := $(or $(shell git describe --always --dirty 2>/dev/null),devel)

# Packages that have goroutines; cmd/quorumail is left out, since its tests run whole processes, which the race detector does not see into.
RACE := $(addsuffix /...,$(addprefix ./,$(wildcard cluster store protocol queue ops jepsen)))

.PHONY: help build package package-test run test test-long race fuzz check rfc bench jepsen jepsen-frontend jepsen-long jepsen-ci jepsen-bites jepsen-regress jepsen-build soak proto page clean

help: ## list these targets
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1\t\2/p' $(MAKEFILE_LIST) | expand -t 24

build: ## build bin/quorumail, without cgo
	@.ci/tools go
	go build -ldflags '-X main.version=$(VERSION)' -o bin/quorumail ./cmd/quorumail

package: build ## build the Debian package into bin/
	@rm -f bin/quorumail_*.deb
	ops/packaging/build bin/quorumail bin

package-test: package ## as root: install, upgrade and remove the package in a fresh Debian, and check its unit
	@.ci/tools debian
	ops/packaging/try bin/quorumail_*.deb

run: build ## run three nodes on this machine, with accounts and mail to try; Ctrl-C stops them, their data stays
	@exec ./bin/quorumail dev --nodes 3 --dir .quorumail-dev

# Tests with clusters mostly wait, so more run at once than there are processors. Without tables for debuggers (-w) they are linked sooner. The time is for
# what hangs: no test is judged by how long it takes. vet is a part of "make check".
test: ## run the tests, the long ones in a short form or not at all; on Debian, as root, installs what the tests need
	@.ci/tools go packages
	go test -p $(PACKAGES) -parallel 4 -vet=off -ldflags=-w -timeout 40m ./...

test-long: ## every test, as .ci/run has them: more crashes, messages and seeds
	@QUORUMAIL_LONG=1 $(MAKE) --no-print-directory test PACKAGES=$(CORES)

race: ## run the tests of what has goroutines under the race detector
	@.ci/tools go cc
	CGO_ENABLED=1 go test -race -timeout 45m $(RACE)

fuzz: ## run each fuzz target for FUZZTIME (5s)
	@.ci/tools go
	@.ci/fuzz $(FUZZTIME)

check: ## format, vet, staticcheck, known vulnerabilities, conventions, generated code
	@.ci/tools go
	@.ci/check

rfc: ## which sections of which RFCs the code and the tests cite
	@.ci/rfc

bench: ## run the benchmarks of the packages, each for BENCHTIME (1s); as root also those against Postfix and Dovecot
	@.ci/tools go
	@[ "$$(id -u)" != 0 ] || .ci/tools bench || echo "Without them, the benchmarks against them are skipped."
	QUORUMAIL_SOAK=1 QUORUMAIL_STORED=$${QUORUMAIL_STORED:-100000} go test -timeout 3h -run '^$$' -bench . -benchmem -benchtime $(BENCHTIME) ./...

jepsen: jepsen-build ## break a cluster in every way for 5 minutes, and see whether it keeps its promises
	bin/jepsen run --checks --rules --nemesis all --time 5m --processes 3

jepsen-frontend: jepsen-build ## the same with all clients behind a front end, which is broken, too
	bin/jepsen run --frontend --checks --rules --nemesis all --time 5m --processes 3

# In an hour the state grows so large that a node says nothing new for minutes while it takes it in.
jepsen-long: jepsen-build ## the same for an hour, with clients that pause now and then: every fault, then every pair of faults
	bin/jepsen run --nemesis all --pairs --time 1h --processes 3 --hold 3s --pause 300ms --heal 15m

jepsen-ci: jepsen-build ## kill, partition, power loss, drain, failing name servers and sites for 3 minutes, half of it with a seed that never changes
	bin/jepsen run --nemesis kill,partition,power,drain,dns,sites --time 80s --processes 3 --hold 3s --seed 1
	bin/jepsen run --checks --rules --nemesis kill,partition,power,drain,dns,sites,scanner --time 80s --processes 3 --hold 3s

jepsen-bites: ## show that builds which lack a safety measure are caught; 5 to 10 minutes
	@.ci/tools go packages
	go test -short -tags broken ./cluster/... ./store/...
	QUORUMAIL_BITES=1 go test -count=1 -timeout 30m -v -run TestBrokenBuildsAreCaught ./jepsen/cmd/jepsen

jepsen-regress: jepsen-build ## runs that once showed a bug
	bin/jepsen regress

jepsen-build: build
	@.ci/tools go packages
	go build -o bin/jepsen ./jepsen/cmd/jepsen

soak: ## run the long tests in full, and those that judge how long an answer takes, on a quiet machine; hours
	@.ci/tools go packages
	QUORUMAIL_LONG=1 QUORUMAIL_SOAK=1 go test -count=1 -timeout 12h -v ./...

proto: ## generate the Go code of store/storepb/store.proto
	@.ci/tools go
	@.ci/proto store/storepb

page: ## build the mail page into protocol/web/ui/dist; needs Node.js
	@.ci/tools go
	@.ci/page build

clean: ## remove what was built, and the data of "make run"
	rm -rf bin .quorumail-dev
