# Entry points for development and CI. Each target runs a script that documents its own options.
# `make help` prints the comments: `##@` starts a group, `##` after a target describes it, and `##` lines below it add details.

CONFIGURATION ?= Release
TAG ?= dev
# Do not leave build servers running, either on development machines or in CI.
export MSBUILDDISABLENODEREUSE := 1
export DOTNET_CLI_TELEMETRY_OPTOUT := 1
export DOTNET_NOLOGO := 1

.DEFAULT_GOAL := help
.PHONY: help build run up down docs
.PHONY: test test-servers test-all lint audit
.PHONY: crds docs-update scenarios-update counts-update
.PHONY: lab exercise sim check
.PHONY: differential robustness soak surroundings planted-faults
.PHONY: e2e scale scale-faults upgrade-test recovery-scenarios
.PHONY: counts compare bench bench-backup
.PHONY: images charts package test-packages test-arm64 test-extended

##@ Build and run

help: ## show this list
	@awk 'BEGIN { FS = ":.*## "; print "Usage: make TARGET [VARIABLE=value ...]" } \
		/^##@ / { printf "\n%s\n", substr($$0, 5) } \
		/^[a-z0-9-]+:.*## / { printf "  %-18s  %s\n", $$1, $$2 } \
		/^## / { printf "%24s%s\n", "", substr($$0, 4) }' $(MAKEFILE_LIST)

build: ## compile all projects; warnings are errors
	dotnet build Raft.sln -c $(CONFIGURATION) --nologo -v minimal

run: ## run three members as local processes until Ctrl-C
## TLS=1 uses certificates
	@datastore/run-local.sh

up: ## start Kubernetes with the operator and a sample cluster
## STORE=raft makes Kubernetes store its objects in this datastore
## ZONES=0 gives new nodes no zone label
## QUICK=1 does not precompile the plugin
	@STORE=$(STORE) operator/deploy/up.sh

down: ## stop the cluster started by `make up`
## WIPE=1 also deletes its data
	@operator/deploy/down.sh

docs: ## build the manual as a site with search and the lab; serve it on localhost
## PORT=8000 sets the port; SERVE=0 only builds artifacts/site
	@docs/site/build.sh $(if $(filter 0,$(SERVE)),,--serve)

##@ Test a change

test: ## run the short tests, which need only the .NET SDK
## PROJECT=Consensus runs all tests of one part
## QUICK=0 adds the analyzers and more random cases
## NATIVE=1 uses the image's server binary
	@tests/run.sh --quick $(PROJECT)

test-servers: ## also run the tests that start servers, and more random cases
## It uses the image's server binary, and needs gcc.
	@NEEDS=sdk NATIVE=$(or $(NATIVE),1) tests/run.sh $(PROJECT)

test-all: ## also run the tests that need other programs; installs these with apt, as root
## NEEDS=programs, extras or releases runs only that group
	@NEEDS='$(or $(NEEDS),sdk programs extras releases)' NATIVE=$(or $(NATIVE),1) tests/run.sh $(PROJECT)

lint: ## check formatting, analyzers, prose, links, scripts, charts and workflows
	@tests/lint.sh

audit: ## fail if a NuGet package that any project uses has a security advisory
	dotnet restore Raft.sln --force -p:NuGetAudit=true --nologo

##@ Update generated files

crds: ## generate crds/ from the types in operator/Api
	@operator/Api/generate-crds.sh

docs-update: ## update the tables in docs/reference after changing flags, fields or metrics
	@UPDATE_DOCS=1 tests/run.sh --quick ReferencePages

scenarios-update: ## rewrite the output in tests/Scenarios after changing the consensus core
	@UPDATE_SCENARIOS=1 tests/run.sh --quick Consensus -- -class Raft.Consensus.Tests.ScenarioTests

counts-update: ## rewrite the table that `make counts` checks
	@tests/Benchmarks/run.sh --part counts --update

##@ Learn and check the Raft algorithm

lab: ## build the lab, a web page that runs the consensus core, and open it
## SEEDS="7 42" or none selects simulator timelines
	@SEEDS="$(SEEDS)" datastore/Simulation/Lab/build.sh --open

exercise: ## write the rules yourself, in MyRules.cs, and let the simulator grade them
## STAGE=elections selects a stage; HINT=1 gives a hint
	@datastore/Simulation/Simulator/Exercise/run.sh '$(STAGE)' $(if $(HINT),--hint)

sim: ## run the simulator
## SEED=42 replays a run; SEEDS=1000 FROM=5000 runs many
## SICK=1 makes the injected faults permanent
## MUTATIONS=1 breaks each rule; MUTATION=quorum breaks one
	@datastore/Simulation/Simulator/run.sh $(if $(SEED),--seed $(SEED)) $(if $(SEEDS),--seeds $(SEEDS)) $(if $(FROM),--from $(FROM)) \
		$(if $(SICK),--sick) $(if $(MUTATIONS),--mutations) $(if $(MUTATION),--mutation '$(MUTATION)')

check: ## try every order of events on the consensus core, within bounds
## SITUATION=election selects a situation; DEPTH=12 sets the depth
## MUTATION=half-quorum or all breaks rules
	@datastore/Simulation/Simulator/run.sh --check '$(SITUATION)' '$(DEPTH)' '$(MUTATION)'

##@ Test with real processes

differential: ## compare responses to random requests against etcd
## SEQUENCES=5000 SEED=1 runs many sequences; SEED=17 replays one
	@tests/Integration/Differential/run.sh --sequences $(or $(SEQUENCES),$(if $(SEED),1,500)) --seed $(or $(SEED),1)

robustness: ## inject faults into a cluster of real processes
## MINUTES=60 sets the duration; SEED=7 repeats the faults
## SKIP_SYNCS=log (or store) plants a fault that the run must detect
	@tests/Integration/Robustness/run.sh --minutes $(or $(MINUTES),5) $(if $(SEED),--seed $(SEED)) \
		$(if $(SKIP_SYNCS),--skip-syncs '$(SKIP_SYNCS)')

soak: ## let clients come and go, and check that nothing in a member grows
## MINUTES=60 sets the duration; LEAK=1 plants a leak that the run must detect
	@tests/Integration/Robustness/run.sh --minutes $(or $(MINUTES),60) --soak $(if $(LEAK),--leak)

surroundings: ## say where real clients fare worse than with etcd or the last release
## It tries outages, crashes and more, in about 13 minutes.
## BASE=commit and CANDIDATE=commit select the builds
## ONLY=fuse,outage- selects cases; UPDATE=1 updates the report
	@BASE='$(BASE)' CANDIDATE='$(CANDIDATE)' tests/Integration/Surroundings/run.sh $(if $(ONLY),--only '$(ONLY)') \
		$(if $(filter-out 0,$(UPDATE)),--report tests/Integration/Surroundings/README.md)

planted-faults: ## break each promise of docs/guarantees.md, and require that its test fails
## It works in a copy of the checkout.
## ONLY=log-never-syncs selects one fault
	@tests/PlantedFaults/run.sh $(ONLY)

##@ Test the operator, upgrades and recovery

e2e: ## run the end-to-end tests on Kubernetes
## QUICK=1 runs the core scenarios; FILTER=Scaling selects tests
## STORE=raft works as for `make up`
	@STORE=$(STORE) tests/EndToEnd/run.sh $(FILTER)

scale: ## run one operator with 1,000 simulated clusters on a real API server
## It prints the operator's API and memory usage.
## CLUSTERS=200 sets their number
	@rm -f artifacts/scale.txt
	@SCALE_CLUSTERS=$(or $(CLUSTERS),1000) tests/run.sh Integration/Operator -- -class Raft.Operator.Host.Tests.Scale.ScaleTests; \
		code=$$?; cat artifacts/scale.txt; exit $$code

scale-faults: ## run the clusters of `make scale` with faults
## These are delayed and expired watches, API server restarts and a lost lease.
## CLUSTERS=200 sets the number of clusters
	@FAULT_CLUSTERS=$(or $(CLUSTERS),1000) tests/run.sh Integration/Operator -- -class Raft.Operator.Host.Tests.Scale.FaultTests

upgrade-test: ## build the releases from the git history, and upgrade from them
## It runs with processes and on Kubernetes.
	@NEEDS=releases NATIVE=1 tests/run.sh Agent
	@RELEASES=1 tests/EndToEnd/run.sh $(FILTER)

recovery-scenarios: ## run all backup and recovery scenarios at full size (more than an hour)
## It runs with processes and on Kubernetes.
	@LONG=1 NATIVE=1 tests/run.sh --scenarios
	@LONG=1 tests/EndToEnd/run.sh Scenarios.Recovery

##@ Measure performance

counts: ## check the work per operation against tests/Benchmarks/counts.md
## It counts allocations, syncs, written bytes and visited keys.
	@tests/Benchmarks/run.sh --part counts

compare: ## say what is worse than in the last release (about 15 minutes)
## It measures a quiet client and short workloads.
## BASE=commit and CANDIDATE=commit select the builds
## ONLY=fleet,put-64 selects workloads
	@BASE='$(BASE)' CANDIDATE='$(CANDIDATE)' tests/Benchmarks/compare.sh $(if $(ONLY),--only '$(ONLY)')

bench: ## compare performance with etcd, and update the published results
## QUICK=1 takes three minutes; MICRO=1 runs the microbenchmarks
## PART=calls, zones, sizing, bystander, growth, tenants, limits, control-plane,
##   fleets, endurance, migration, disk, large or pause runs one part
## BASELINE=other-build also measures that build
	@tests/Benchmarks/run.sh $(if $(MICRO),micro) $(if $(QUICK),--quick) $(if $(KEYS),--keys $(KEYS)) \
		$(if $(PART),--part $(PART)) $(if $(ONLY),--only '$(ONLY)') $(if $(BASELINE),--baseline '$(BASELINE)')

bench-backup: ## measure a restore of 1 GiB, and the write throughput during backups
	@tests/Benchmarks/run.sh backup

##@ Prepare a release

images: ## build the three images
## TAG=dev sets their tag; RAFT_REGISTRY, if set, receives them
	@operator/deploy/images/build.sh $(TAG)

charts: ## package both charts
## VERSION=1.2.3 sets their version; CHART_REGISTRY, if set, receives them
	@charts/package.sh $(or $(VERSION),0.0.0-$(TAG))

package: ## build the archive, the .NET tools and the charts, with checksums
## VERSION=1.2.3 sets the version; RAFT_REGISTRY works as for `make images`
	@operator/deploy/package.sh $(VERSION)

test-packages: ## build the packages, install each of them, and try the signatures
	@tests/EndToEnd/packages.sh
	@tests/EndToEnd/plain-machines.sh
	@tests/EndToEnd/agent-tool.sh
	@tests/EndToEnd/signatures.sh

test-arm64: ## compile the programs for arm64 and run them in an emulator
## QUICK=1 tests only the server
	@tests/EndToEnd/arm64.sh

test-extended: ## run what .ci/run omits (about four hours)
## It adds the slow tests, full sizes, browsers, further object stores, Docker,
## arm64 and all scenarios.
	@tests/run.sh --slow
	@FULL=1 tests/run.sh Unit/Datastore Unit/Operator Simulation Differential
	@FULL=1 tests/run.sh Integration/Server -- -class '*FileFaultTests' -class '*SmallMemoryTests'
	@$(MAKE) check
	@$(MAKE) robustness MINUTES=20
	@$(MAKE) surroundings
	@$(MAKE) planted-faults
	@$(MAKE) scale CLUSTERS=50
	@NEEDS=extras tests/run.sh
	dotnet format Raft.sln --verify-no-changes --severity warn
	@tests/EndToEnd/docker/test.sh
	@$(MAKE) test-arm64
	@$(MAKE) e2e
	@$(MAKE) upgrade-test
	@$(MAKE) test-packages
	@$(MAKE) recovery-scenarios
