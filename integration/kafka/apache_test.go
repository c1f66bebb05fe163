package kafka

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// loopbackKeyStore returns a file with a private key and a certificate for 127.0.0.1, and one with only the certificate.
func loopbackKeyStore(t *testing.T) (keyStore, ca string) {
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
	return harness.WriteFile(t, "keys.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))+certificate), harness.WriteFile(t, "ca.crt", certificate)
}

// adTraffic writes views, and up to ten seconds later their clicks. Each view has a column for its block, so that repeated
// views cannot hide lost ones.
type adTraffic struct {
	views, clicks *kafkatest.Topic
	random        *rand.Rand
	written       int
	clicked       int
	due           map[int][]*kgo.Record // clicks, by second
}

const (
	adViews, adBlock, adViewsPerSecond = 200_000, 4000, 4000
	ads                                = 20
)

func adRate(ad int) float64 { return 0.02 + 0.01*float64(ad) }

// second writes the records of one second.
func (a *adTraffic) second(t *testing.T, n int) {
	var views []*kgo.Record
	for range min(adViewsPerSecond, adViews-a.written) {
		ad := a.random.IntN(ads)
		views = append(views, &kgo.Record{Partition: a.random.Int32N(6), Value: fmt.Appendf(nil, `{"id": "v%d", "ad": "a%d", "block%d": "x"}`, a.written, ad, a.written/adBlock)})
		if a.random.Float64() < adRate(ad) {
			at := n + a.random.IntN(10)
			a.due[at] = append(a.due[at], &kgo.Record{Partition: a.random.Int32N(4), Value: fmt.Appendf(nil, `{"id": "v%d"}`, a.written)})
			a.clicked++
		}
		a.written++
	}
	a.views.WriteRecords(t, views...)
	a.clicks.WriteRecords(t, a.due[n]...)
	delete(a.due, n)
}

// Three brokers with TLS, SCRAM and ACLs feed two consumers and three servers, and one of each is killed.
func TestApacheKafka(t *testing.T) {
	need.Torture(t)
	keyStore, ca := loopbackKeyStore(t)
	c, brokers := kafkatest.Apache(t, 3, kafkatest.Security{KeyStore: keyStore, Users: map[string]string{"ads": "password"}})
	traffic := adTraffic{views: c.NamedTopic(t, "views", 6), clicks: c.NamedTopic(t, "clicks", 4), random: rand.New(rand.NewPCG(1, 2)), due: map[int][]*kgo.Record{}}
	s := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--servers", "3")
	learn := func(password string) []string {
		return append(strings.Fields("learn --label clicked --outcomes clicks --on id --within 40s --otherwise no --name m --kafka_sasl scram-sha-512 --kafka_user ads"),
			"kafka://"+brokers[0].SecureAddr+","+brokers[1].SecureAddr+"/views", "--server", s.Gateway, "--kafka_ca", ca, "--kafka_password_file", harness.WriteFile(t, "password", password))
	}
	harness.ExpectOutput(t, 1, "SASL_AUTHENTICATION_FAILED", learn("wrong")...)
	harness.ExpectOutput(t, 1, "TOPIC_AUTHORIZATION_FAILED", learn("password")...)
	c.Allow(t, "ads", kmsg.ACLResourceTypeTopic, "views")
	c.Allow(t, "ads", kmsg.ACLResourceTypeTopic, "clicks")
	poll.Until(t, "only the group is not permitted", func() bool {
		_, _, diag := harness.RunProgram(t, "", "jubatus", learn("password")...)
		return strings.Contains(diag, "GROUP_AUTHORIZATION_FAILED")
	})
	c.Allow(t, "ads", kmsg.ACLResourceTypeGroup, "jubatus-learn-m")
	time.Sleep(time.Second) // until all brokers know that
	consumers := []*harness.Program{harness.Launch(t, "jubatus", learn("password")...), harness.Launch(t, "jubatus", learn("password")...)}

	faults := map[int]func(){
		45: func() { brokers[0].Kill(t) },
		55: func() { consumers[0].Process.Kill() },
		58: func() { brokers[0].Restart(t) },
		62: func() { consumers = append(consumers, harness.Launch(t, "jubatus", learn("password")...)) },
		72: func() { killBusiestServer(t, s) },
	}
	for n, began := 0, time.Now(); n <= 72; n++ {
		time.Sleep(time.Until(began.Add(time.Duration(n) * time.Second)))
		traffic.second(t, n)
		if fault := faults[n]; fault != nil {
			fault()
		}
	}
	var labels map[string]int
	poll.Within(t, 3*time.Minute, "all views are learned", func() bool {
		time.Sleep(time.Second)
		var columns []struct{ Count int }
		_, text := s.Request("/v1/m/get_columns", "")
		_, counts := s.Request("/v1/m/get_labels", "")
		return json.Unmarshal([]byte(text), &columns) == nil && json.Unmarshal([]byte(counts), &labels) == nil &&
			len(columns) == 1+adViews/adBlock && !slices.ContainsFunc(columns, func(c struct{ Count int }) bool { return c.Count < adBlock })
	})
	predicted, truth := predictedRate(t, s), float64(traffic.clicked)/adViews
	t.Logf("learned %v of %d views with %d clicks; the rate is %.4f, and predicted as %.4f", labels, adViews, traffic.clicked, truth, predicted)
	if labels["yes"] < traffic.clicked || labels["no"] < adViews-traffic.clicked || labels["yes"]+labels["no"] > adViews+adViews/20 || math.Abs(predicted/truth-1) > 0.05 {
		t.Error("views are lost or repeated, or the rate is wrong")
	}
	for _, consumer := range consumers[1:] {
		(&harness.Server{Program: consumer}).Stop(t)
		t.Log(consumer.Out.String())
	}
}

// killBusiestServer kills the server of m that has had the most updates. Its agent starts it again.
func killBusiestServer(t *testing.T, s *harness.LocalMachine) {
	var status map[string]map[string]string
	if _, text := s.Request("/v1/m/get_status", ""); json.Unmarshal([]byte(text), &status) != nil {
		t.Fatal(text)
	}
	pid, most := 0, -1
	for _, server := range status {
		if n, _ := strconv.Atoi(server["update_count"]); n > most {
			pid, _ = strconv.Atoi(server["pid"])
			most = n
		}
	}
	if pid <= 0 || syscall.Kill(pid, syscall.SIGKILL) != nil {
		t.Fatalf("the server %d cannot be killed", pid)
	}
}

// predictedRate returns the mean probability of a click over all ads, in the last block.
func predictedRate(t *testing.T, s *harness.LocalMachine) (mean float64) {
	for ad := range ads {
		var scores [][]struct {
			Label string
			Score float64
		}
		_, text := s.Request("/v1/m/classify", fmt.Sprintf(`[{"ad": "a%d", "block%d": "x"}]`, ad, adViews/adBlock-1))
		if err := json.Unmarshal([]byte(text), &scores); err != nil {
			t.Fatal(text)
		}
		odds := map[string]float64{}
		for _, x := range scores[0] {
			odds[x.Label] = math.Exp(x.Score)
		}
		mean += odds["yes"] / (odds["yes"] + odds["no"]) / ads
	}
	return mean
}
