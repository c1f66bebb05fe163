package deploy

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
)

func TestChartSchema(t *testing.T) {
	needPlatform(t, "kubernetes")
	install := command{"helm", "install", "jubatus", current + "/chart", "--dry-run=server", image("current")}
	for _, value := range []string{
		"replicas=-1", "replicas=three", "sync=true", "sync=Always", "serverMemory=150%", "serverMemory=512", "audit=/var/log/audit",
		"hosts=example.com", "hosts={https://example.com}", "storage.size=10GB", "resources.limits.memory=1GB", "serviceType=Ingress",
		"consumers.clicks.secret=client",
	} {
		install.refuses(t, "at '/"+value[:strings.IndexAny(value, ".=")], "--set="+value)
	}
	for _, option := range []string{
		"--values=" + previous + "/chart/values.yaml", "--set-string=replicas=5", "--set=replicas=0", "--set=resources=null",
		"--set=resources.limits.cpu=2", "--set=serverMemory=1.5Gi", "--set=audit=/data/audit", "--set=global.team=a",
	} {
		if strings.Contains(install.run(t, option), "WARNING") {
			t.Errorf("%s causes a warning", option)
		}
	}
	if out := install.run(t, "--set=replicaCount=5"); !strings.Contains(out, `no value "replicaCount"`) {
		t.Errorf("no warning of an unknown value:\n%s", out)
	}
}

func TestChartValues(t *testing.T) {
	r := newRelease(t)
	r.install(t, current, image("current"), "--set=replicas=1,sync=always,audit=/dev/stdout,serverMemory=25%")
	w := newWorkload(t, r.jubatus(0), r.service())
	mail := w.rpc(t).Classifier("mail")
	step(t, "servers get their options", func(t *testing.T) {
		servers, err := mail.GetStatus(t.Context())
		if len(servers) != 1 {
			t.Fatalf("%d servers: %v", len(servers), err)
		}
		for _, status := range servers {
			for key, want := range map[string]string{"sync": "always", "max_model": fmt.Sprint((1024/4 - 64) / 3 << 20)} {
				if status[key] != want {
					t.Errorf("%s is %q, want %s", key, status[key], want)
				}
			}
		}
	})
	step(t, "refused calls are audited", func(t *testing.T) {
		stranger := access{w.addr, w.authority, "jbt_unknown"}
		if err := stranger.http(t, false).classify(t.Context()); err == nil || !strings.Contains(err.Error(), "401") {
			t.Errorf("with an unknown token: %v", err)
		}
		if err := mail.Clear(t.Context()); err == nil {
			t.Error("the role write may clear the model")
		}
		await(t, func() error {
			if log := r.kubectl.run(t, "logs", pod(0)); !strings.Contains(log, `"method":"clear"`) {
				return fmt.Errorf("the log lacks the call:\n%s", log)
			}
			return nil
		})
	})
	step(t, "a consumer learns a topic", func(t *testing.T) {
		topic := kafkatest.Imitate(t, kfake.NumBrokers(1), kfake.ListenFn(func(network, _ string) (net.Listener, error) {
			return net.Listen(network, bridge+":0")
		})).Topic(t, 2)
		r.kubectl.run(t, "create", "secret", "generic", "client", "--from-literal=ca.crt="+w.authority, "--from-literal=token="+w.token)
		r.upgrade(t, fmt.Sprintf(`--set-json=consumers={"mail": {"secret": "client",
			"args": ["learn", %q, "--label=kind", "--server=$(GATEWAY)", "--name=mail"]}}`, topic.URL))
		for _, label := range []string{"before", "after"} {
			r.kubectl.run(t, "rollout", "status", "deployment/jubatus-mail")
			topic.Write(t, slices.Repeat([]string{`{"kind": "` + label + `", "text": "lunch"}`}, 500)...)
			w.examples[label] = tally{acknowledged: 500}
			w.verify(t)
			r.expectNoRestart(t)
			r.kubectl.run(t, "delete", "pods", "--selector=app.kubernetes.io/name=jubatus-consumer")
		}
		r.upgrade(t, "--set=consumers.mail.replicas=0")
	})
	w.during(t, "grow from one pod to three", outage, func(t *testing.T) {
		r.upgrade(t, "--set=replicas=3")
	})
}
