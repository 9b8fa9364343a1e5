# Entry points for development and CI. Each target runs a script that documents its own options.

CONFIGURATION ?= Release
TAG ?= dev
# Do not leave build servers running, either on development machines or in CI.
export MSBUILDDISABLENODEREUSE := 1
export DOTNET_CLI_TELEMETRY_OPTOUT := 1
export DOTNET_NOLOGO := 1

.DEFAULT_GOAL := help
.PHONY: help build up down run test test-servers test-all test-extended quick scenarios-update docs docs-update e2e upgrade-test test-arm64 recovery-scenarios scale scale-faults sim check lab exercise robustness soak differential bench bench-backup compare counts counts-update images charts package test-packages crds lint audit

help: ## show this list
	@awk 'BEGIN { FS = ":.*## " } /^[a-z0-9-]+:.*## / { printf "  make %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## compile all projects; warnings are errors
	dotnet build Raft.sln -c $(CONFIGURATION) --nologo -v minimal

up: ## start Kubernetes with the operator and a sample cluster (STORE=raft: Kubernetes stores its objects in this datastore; ZONES=0: new nodes get no zone label; QUICK=1: does not precompile the plugin)
	@STORE=$(STORE) operator/deploy/up.sh

down: ## stop the cluster started by `make up` (WIPE=1 also deletes its data)
	@operator/deploy/down.sh

run: ## run three members as local processes until Ctrl-C (TLS=1: with certificates)
	@datastore/run-local.sh

test: ## run the short tests, which need only the .NET SDK (PROJECT=Consensus: all tests of one part; QUICK=0: with analyzers and more random cases; NATIVE=1: with the image's server binary)
	@tests/run.sh --quick $(PROJECT)

test-servers: ## also run the tests that start servers, with the image's server binary, and more random cases (needs gcc)
	@NEEDS=sdk NATIVE=$(or $(NATIVE),1) tests/run.sh $(PROJECT)

test-all: ## also run the tests that need other programs, and install these (NEEDS=programs, extras or releases: only that group)
	@NEEDS='$(or $(NEEDS),sdk programs extras releases)' NATIVE=$(or $(NATIVE),1) tests/run.sh $(PROJECT)

test-extended: ## run what .ci/run omits: full sizes, browsers, further object stores, Docker, arm64 and all scenarios (about four hours)
	@FULL=1 tests/run.sh Unit/Datastore Unit/Operator Simulation Differential
	@FULL=1 tests/run.sh Integration/Server -- -class '*FileFaultTests' -class '*SmallMemoryTests'
	@$(MAKE) check
	@$(MAKE) robustness MINUTES=20
	@$(MAKE) scale CLUSTERS=50
	@NEEDS=extras tests/run.sh
	dotnet format Raft.sln --verify-no-changes --severity warn
	@tests/EndToEnd/docker/test.sh
	@$(MAKE) test-arm64
	@$(MAKE) e2e
	@$(MAKE) upgrade-test
	@$(MAKE) test-packages
	@$(MAKE) recovery-scenarios

quick: test ## the same as `make test`

scenarios-update: ## rewrite the expected output in tests/Scenarios after changing the consensus core
	@UPDATE_SCENARIOS=1 tests/run.sh --quick Consensus -- -class Raft.Consensus.Tests.ScenarioTests

docs: ## build the manual as a site with search and the lab, and serve it on localhost (PORT=8000; SERVE=0 only builds artifacts/site)
	@docs/site/build.sh $(if $(filter 0,$(SERVE)),,--serve)

docs-update: ## update the tables in docs/reference after changing flags, fields or metrics
	@UPDATE_DOCS=1 tests/run.sh --quick ReferencePages

e2e: ## run the end-to-end tests on Kubernetes (QUICK=1 runs the core scenarios; FILTER=Scaling selects tests; STORE=raft as for `make up`)
	@STORE=$(STORE) tests/EndToEnd/run.sh $(FILTER)

upgrade-test: ## build the releases from the git history, and upgrade from them, with processes and on Kubernetes
	@NEEDS=releases NATIVE=1 tests/run.sh Agent
	@RELEASES=1 tests/EndToEnd/run.sh $(FILTER)

test-arm64: ## compile the programs for arm64 and run them in an emulator (QUICK=1: only the server)
	@tests/EndToEnd/arm64.sh

recovery-scenarios: ## run all backup and recovery scenarios at full size, with processes and on Kubernetes (more than an hour)
	@LONG=1 NATIVE=1 tests/run.sh --scenarios
	@LONG=1 tests/EndToEnd/run.sh Scenarios.Recovery

scale: ## run one operator with 1,000 simulated clusters on a real API server, and print its API and memory usage (CLUSTERS=200)
	@rm -f artifacts/scale.txt
	@SCALE_CLUSTERS=$(or $(CLUSTERS),1000) tests/run.sh Integration/Operator -- -class Raft.Operator.Host.Tests.Scale.ScaleTests; \
		code=$$?; cat artifacts/scale.txt; exit $$code

scale-faults: ## run the same clusters with delayed and expired watches, API server restarts and a lost lease (CLUSTERS=200)
	@FAULT_CLUSTERS=$(or $(CLUSTERS),1000) tests/run.sh Integration/Operator -- -class Raft.Operator.Host.Tests.Scale.FaultTests

sim: ## run the simulator (SEED=42 replays a run, SEEDS=1000 FROM=5000 runs many, SICK=1 keeps faults, MUTATIONS=1 breaks each rule, MUTATION=quorum breaks one)
	@datastore/Simulation/Simulator/run.sh $(if $(SEED),--seed $(SEED)) $(if $(SEEDS),--seeds $(SEEDS)) $(if $(FROM),--from $(FROM)) \
		$(if $(SICK),--sick) $(if $(MUTATIONS),--mutations) $(if $(MUTATION),--mutation '$(MUTATION)')

check: ## try every order of events on the consensus core, within bounds (SITUATION=election, DEPTH=12; MUTATION=half-quorum or all breaks rules)
	@datastore/Simulation/Simulator/run.sh --check '$(SITUATION)' '$(DEPTH)' '$(MUTATION)'

lab: ## build the lab, a web page that runs the consensus core, and open it (SEEDS="3 42" or none selects simulator timelines)
	@SEEDS="$(SEEDS)" datastore/Simulation/Lab/build.sh --open

exercise: ## write Raft's rules yourself, in MyRules.cs, and let the simulator grade them (STAGE=elections, HINT=1)
	@datastore/Simulation/Simulator/Exercise/run.sh '$(STAGE)' $(if $(HINT),--hint)

robustness: ## inject faults into a cluster of real processes (MINUTES=60, SEED=7 repeats the faults; SKIP_SYNCS=log or store must fail)
	@tests/Integration/Robustness/run.sh --minutes $(or $(MINUTES),5) $(if $(SEED),--seed $(SEED)) \
		$(if $(SKIP_SYNCS),--skip-syncs '$(SKIP_SYNCS)')

soak: ## let clients come and go for MINUTES=60, and check that nothing in a member grows (LEAK=1 must fail)
	@tests/Integration/Robustness/run.sh --minutes $(or $(MINUTES),60) --soak $(if $(LEAK),--leak)

differential: ## compare responses to random requests against etcd (SEQUENCES=5000 SEED=1, SEED=17 replays one sequence)
	@tests/Integration/Differential/run.sh --sequences $(or $(SEQUENCES),$(if $(SEED),1,500)) --seed $(or $(SEED),1)

bench: ## compare performance with etcd, and update docs/benchmarks.md (QUICK=1 takes three minutes; PART=bystander, store, lists, growth, idle, tenants, limits, control-plane, fleets, endurance, disk, large or pause; BASELINE=other-build; MICRO=1)
	@tests/Benchmarks/run.sh $(if $(MICRO),micro) $(if $(QUICK),--quick) $(if $(KEYS),--keys $(KEYS)) \
		$(if $(PART),--part $(PART)) $(if $(BASELINE),--baseline '$(BASELINE)')

bench-backup: ## measure a restore of 1 GiB, and the write throughput during backups
	@tests/Benchmarks/run.sh backup

compare: ## say what is worse than in the last release, for a quiet client and in short workloads, in about 15 minutes (BASE=commit, CANDIDATE=commit, ONLY=fleet,put-64)
	@BASE='$(BASE)' CANDIDATE='$(CANDIDATE)' tests/Benchmarks/compare.sh $(if $(ONLY),--only '$(ONLY)')

counts: ## check the allocations, syncs, written bytes and visited keys per operation against tests/Benchmarks/counts.md
	@tests/Benchmarks/run.sh --part counts

counts-update: ## rewrite that table
	@tests/Benchmarks/run.sh --part counts --update

images: ## build the three images with the tag TAG, and push them if RAFT_REGISTRY is set
	@operator/deploy/images/build.sh $(TAG)

charts: ## package both charts with the version VERSION, and push them if CHART_REGISTRY is set
	@charts/package.sh $(or $(VERSION),0.0.0-$(TAG))

package: ## build the archive, the .NET tools and the charts, with checksums (VERSION=1.2.3; RAFT_REGISTRY as for `make images`)
	@operator/deploy/package.sh $(VERSION)

test-packages: ## build the packages, install each of them, and try the signatures
	@tests/EndToEnd/packages.sh
	@tests/EndToEnd/plain-machines.sh
	@tests/EndToEnd/agent-tool.sh
	@tests/EndToEnd/signatures.sh

crds: ## generate crds/ from the types in operator/Api
	@operator/Api/generate-crds.sh

lint: ## check formatting, analyzers, prose, links, scripts, charts and workflows
	@tests/lint.sh

audit: ## fail if a NuGet package that any project uses has a security advisory
	dotnet restore Raft.sln --force -p:NuGetAudit=true --nologo
