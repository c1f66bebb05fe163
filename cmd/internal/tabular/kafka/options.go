// Package kafka reads the rows of a table from a Kafka topic. Topic.Consume does that without end, as
// a member of a consumer group, and commits an offset only after its record has been processed.
// Topic.Open reads up to the present end, and commits nothing.
package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/internal/cell"
)

const scheme = "kafka://"

// Options say how to read a topic. All may be empty.
type Options struct {
	Group        string // the consumer group
	To, Rejected string // the topics for answers, and for records that cannot be used
	Since        string // a time, or a duration before now, at which to start
	Port         string // [HOST:]PORT for health checks and metrics
	Security
}

// Topic is a topic, and the options for reading it.
type Topic struct {
	URL  string
	Name string

	brokers      []string
	security     []kgo.Opt
	group        string // may be empty
	to, rejected string // topics; may be empty
	listen       string // the address for health checks and metrics; may be empty
	since        string // as the user wrote it; may be empty
	sinceTime    time.Time
	sinceWait    time.Duration // for the group to be without members; a killed one expires within it
}

// New returns the topic at a URL for which IsURL is true. It does not connect.
func New(url string, o Options) (*Topic, error) {
	t, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	t.group, t.since = o.Group, o.Since
	t.to, t.rejected = o.To, o.Rejected
	if err := cmp.Or(t.checkOutput("to", t.to), t.checkOutput("rejected", t.rejected)); err != nil {
		return nil, err
	}
	if t.listen, err = parsePort(o.Port); err != nil {
		return nil, err
	}
	if t.sinceTime, err = parseSince(t.since, time.Now()); err != nil {
		return nil, err
	}
	t.security, err = o.clientOptions()
	return t, err
}

// IsURL reports whether an argument names a topic.
func IsURL(arg string) bool { return strings.HasPrefix(strings.ToLower(arg), scheme) }

var (
	topicName  = regexp.MustCompile(`^[\w.-]+$`)
	brokerName = regexp.MustCompile(`^([\w.-]+|\[[\w:.%]+\])(:\d{1,5})?$`)
)

// parseURL reads kafka://BROKER,BROKER/TOPIC. Its errors do not quote the URL, which may have a password.
func parseURL(url string) (*Topic, error) {
	hosts, name, _ := strings.Cut(url[len(scheme):], "/")
	t := &Topic{URL: url, Name: name, brokers: strings.Split(hosts, ","), sinceWait: sessionTimeout + 2*retryPause}
	switch {
	case strings.ContainsAny(url, "@?"):
		return nil, fmt.Errorf("the URL of a topic has no user, password or parameters; use --kafka_user, and %s or --kafka_password_file", PasswordVariable)
	case !topicName.MatchString(name) || slices.ContainsFunc(t.brokers, func(b string) bool { return !brokerName.MatchString(b) }):
		return nil, errors.New("a topic is written kafka://HOST:PORT/TOPIC, with commas between several brokers")
	}
	return t, nil
}

// checkOutput checks the topic of an option, which may be empty.
func (t *Topic) checkOutput(option, name string) error {
	switch {
	case name != "" && !topicName.MatchString(name):
		return fmt.Errorf("--%s needs just the name of a topic, which is on the brokers of the input", option)
	case name == t.Name:
		return fmt.Errorf("--%s cannot be the topic that is read", option)
	}
	return nil
}

// parsePort returns the address for the value of --port, which may be empty.
func parsePort(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = "", text
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("--port is a port from 1 to 65535, or HOST:PORT, not %q", text)
	}
	return net.JoinHostPort(host, port), nil
}

// parseSince reads a time, or a duration before now. An empty text is the zero time.
func parseSince(text string, now time.Time) (time.Time, error) {
	if t, ok := cell.ParseTime([]byte(text)); ok || text == "" {
		return t, nil
	}
	if d, err := time.ParseDuration(text); err == nil && d >= 0 && text != "0" {
		return now.Add(-d), nil
	}
	if days, ok := strings.CutSuffix(text, "d"); ok {
		if n, err := strconv.ParseUint(days, 10, 16); err == nil {
			return now.AddDate(0, 0, -int(n)), nil
		}
	}
	return time.Time{}, fmt.Errorf("--since is a time such as 2026-05-31T12:00:00Z, or a duration such as 90m, 2h or 7d, not %q", text)
}

var notInGroups = regexp.MustCompile(`[^\w.-]`)

// DefaultGroup names the consumer group after a command and a model, unless --group is set.
func (t *Topic) DefaultGroup(command, model string) {
	t.group = cmp.Or(t.group, "jubatus-"+command+"-"+notInGroups.ReplaceAllString(model, "_"))
}
