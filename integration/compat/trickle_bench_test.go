package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A model's only server costs little more in a cluster than alone, at an update a second.
func BenchmarkGoalTrickleSoleServer(b *testing.B) {
	cluster := startTrickle(b, 1)
	cluster.pids = cluster.pids[1:] // without the agent

	port := porttest.Reserve(b, 1)
	server := current(b).start(b, port, "serve", "classifier", "--port", port).ready(b)
	alone := &trickle{urls: []string{"http://" + server.addr + "/v1/"}, pids: []int{server.cmd.Process.Pid}}

	goal.Median(b, "CPU time of an update a second, a sole server in a cluster / standalone", trickleRatios(b, cluster, alone), 3)
}

// trickle is some classifiers that each get an update a second.
type trickle struct {
	urls []string // to which a method is appended
	pids []int    // of the agent, and then of the servers
	sent int
}

// startTrickle starts a cluster of one machine, on which each model has a server.
func startTrickle(b *testing.B, models int, options ...string) *trickle {
	p, port := current(b), porttest.Reserve(b, 20+models)
	agent := p.start(b, port, "up", "--address", host, "--gateway_port", port, "--coord_port", port+1, "--port", port+3, options)
	gateway := agent.ready(b).addr
	c := &trickle{pids: []int{agent.cmd.Process.Pid}}
	waitForCommand(b, "the cluster is complete", func() bool {
		_, err := p.try("cluster", "check")
		return err == nil
	})

	for i := range models {
		name := fmt.Sprint("customer", i)
		p.run(b, "model", "create", name, "--type", "classifier", "--servers", 1)
		c.urls = append(c.urls, "http://"+gateway+"/v1/"+name+"/")
	}
	for _, url := range c.urls {
		var servers map[string]struct{ PID json.Number }
		postJSON(b, url+"get_status", []any{}, &servers)
		for _, server := range servers {
			pid, err := server.PID.Int64()
			check(b, err)
			c.pids = append(c.pids, int(pid))
		}
	}
	return c
}

func postJSON(b *testing.B, url string, body, result any) {
	text, err := json.Marshal(body)
	check(b, err)
	response, err := httpClient.Post(url, "application/json", strings.NewReader(string(text)))
	check(b, err)
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		b.Fatalf("%s: %s", url, response.Status)
	}
	check(b, json.NewDecoder(response.Body).Decode(result))
}

// update trains each model once a second.
func (c *trickle) update(b *testing.B, seconds int) {
	tick := time.Tick(time.Second)
	for range seconds {
		for _, url := range c.urls {
			c.sent++
			postJSON(b, url+"train", [][]any{{fmt.Sprint("class", c.sent%3), newStep(c.sent).point()}}, new(int))
		}
		<-tick
	}
}

// cost returns the CPU seconds for one update of each model.
func (c *trickle) cost(b *testing.B) float64 {
	const warming, measured = 3, 10
	c.update(b, warming)
	before := processorSeconds(b, c.pids...)
	c.update(b, measured)
	return (processorSeconds(b, c.pids...) - before) / measured
}

func trickleRatios(b *testing.B, c, base *trickle) (ratios []float64) {
	for range 3 {
		ratios = append(ratios, c.cost(b)/base.cost(b))
	}
	return ratios
}

// processorSeconds returns the CPU time of some processes so far. Unlike their metrics, it is exact to less than a millisecond.
func processorSeconds(b *testing.B, pids ...int) (seconds float64) {
	for _, pid := range pids {
		for _, thread := range glob(b, "/proc", strconv.Itoa(pid), "task", "*", "schedstat") {
			text, err := os.ReadFile(thread)
			if err != nil {
				continue // the thread has ended
			}
			nanoseconds, err := strconv.ParseFloat(strings.Fields(string(text))[0], 64)
			check(b, err)
			seconds += nanoseconds / 1e9
		}
	}
	return seconds
}
