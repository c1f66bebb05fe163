# Without task: go run github.com/go-task/task/v3/cmd/task@v3.55.0 --list
version: "3"

tasks:
  build:
    desc: Build the program, with a link for every command in bin/
    cmds:
      - go build -o bin/jubatus ./cmd/jubatus
      - bin/jubatus link bin

  test:
    desc: Run all tests; those that need more than Go skip where it is missing
    cmds:
      - go test ./...

  measure:
    desc: Print each figure of speed beside its goal, on an idle machine; "task measure -- Takeover" selects some
    cmds:
      - .ci/measure {{.CLI_ARGS}}

  bench:
    desc: Measure what a call costs the server
    cmds:
      - go test -run '^$' -bench Server -benchtime 1x -timeout 30m ./integration/bench

  quality:
    desc: Measure the accuracy of the recommended methods, as in docs/quality.md
    env:
      JUBATUS_QUALITY: "1"
    cmds:
      - go test -count=1 -timeout 1h -v -run TestQuality ./integration/quality ./learner/features/skew

  lint:
    desc: Check format, code, exported names and unused functions
    cmds:
      - .ci/lint

  fuzz:
    desc: Run property tests with random cases, and every fuzz target for 10 seconds, or FUZZTIME
    cmds:
      - RAPID_SEED=0 go test -short -count=1 ./...
      - .ci/fuzz

  torture:
    desc: Test servers and a cluster's coordination with random faults, with fixed seeds, for about two hours
    env:
      JUBATUS_TORTURE: "1"
    cmds:
      - go test -timeout 30m ./integration/crash
      - go test -run 'Simulation|ClusterCountsOnce' -timeout 30m ./coord/ensemble ./learner
      - go test -timeout 3h ./integration/sim
      - go test -run 'TestTorture|TestAnyMachineCanFail|TestDegradedMachines' -timeout 2h ./integration/...

  ci:
    desc: Run what CI runs; "task ci -- quick" runs one stage
    cmds:
      - .ci/run {{.CLI_ARGS}}

  platforms:
    desc: Run tests in an imitation of macOS, and for arm64 under qemu-user; "task platforms -- arm64 ./proxy" selects some
    cmds:
      - .ci/platforms {{.CLI_ARGS}}

  release:
    desc: Build archives, deb and rpm packages and Python wheels in dist/
    cmds:
      - .ci/release {{.CLI_ARGS}}

  chart:
    desc: Check the Helm chart against a kube-apiserver, and the Compose file
    cmds:
      - .ci/chart

  kubernetes:
    desc: Test the Helm chart under load on a Kubernetes in namespaces of its own; needs root, mmdebstrap and micromamba
    cmds:
      - .ci/deploy/run kubernetes {{.CLI_ARGS}}

  kafka:
    desc: Test consumers on three brokers of Apache Kafka, with TLS, SCRAM, ACLs and kill -9; needs Java 25 and Maven
    env:
      JUBATUS_TORTURE: "1"
    cmds:
      - .ci/install kafka
      - go test -count=1 -timeout 20m -v -run TestApacheKafka ./integration/kafka

  spark:
    desc: Run the Spark recipe of docs/python.md against a cluster; needs Java 25
    env:
      JUBATUS_TORTURE: "1"
    cmds:
      - .ci/install spark
      - go test -count=1 -timeout 20m -v -run TestSparkRecipe ./integration/clients

  java:
    desc: Generate the client of docs/java.md, and call a cluster with it; needs a JDK and Maven
    env:
      JUBATUS_TORTURE: "1"
    cmds:
      - go test -count=1 -timeout 20m -v -run TestJavaRecipe ./integration/clients

  systemd:
    desc: Test the package under load on three machines with systemd, in namespaces of their own; needs root and mmdebstrap
    cmds:
      - .ci/deploy/run systemd {{.CLI_ARGS}}

  demo:
    desc: Start a cluster, train it and query it
    cmds:
      - go run ./cmd/jubatus demo
