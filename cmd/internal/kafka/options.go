// Package kafka reads the rows of a table from a Kafka topic. Topic.Consume does that indefinitely, as a member of
// a consumer group, and commits an offset only after its record has been processed. Topic.Open reads up to the
// present end, and commits nothing. Both get their records from a source: a reader that merges partitions by time,
// and optionally the outcomes that label them.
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

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

const scheme = "kafka://"

// Options say how to read a topic. All may be empty.
type Options struct {
	Group        string   // the consumer group
	To, Rejected string   // the topics for answers, and for records that cannot be used
	Since        string   // a time, or a duration before now, at which to start
	Exclude      []string // periods whose records are skipped, as FROM..TO
	MaxRejected  int      // the number of rejected records in a row at which a consumer stops; 0 for no limit
	Port         string   // [HOST:]PORT for health checks and metrics
	Registry     string   // the URL of a schema registry
	Join         join.Options
	Security

	// PassUnlabeled exempts records that only lack their label from MaxRejected, once others of the topic have been learned.
	PassUnlabeled bool
}

// Topic is a topic, and the options for reading it.
type Topic struct {
	URL  string
	Name string

	brokers             []string
	security            []kgo.Opt
	registry            *registry
	group, defaultGroup string // group is empty without --group.
	to, rejected        string // The topics for answers and rejected records, or "".
	listen              string // The address for health checks and metrics, or "".
	since               string // The value of --since as the user wrote it, or "".
	sinceTime           time.Time
	excluded            periods
	learned             positions.Map // The model's positions, at which Open starts; set by Continue.
	maxRejected         int
	passUnlabeled       bool
	join                join.Options

	uncovered error // The result of Uncovered.

	membersWait time.Duration // How long --since waits for an empty group. A killed member expires within it.
	rivalsWait  time.Duration // How long another model's consumers get to leave the group.
}

// New returns the topic at a URL for which IsURL is true. It does not connect.
func New(url string, o Options) (*Topic, error) {
	t, err := parseURL(url)
	if err != nil {
		return nil, err
	}

	t.group = o.Group
	t.since = o.Since
	t.to, t.rejected = o.To, o.Rejected
	t.maxRejected = o.MaxRejected
	t.passUnlabeled = o.PassUnlabeled
	t.join = o.Join
	t.join.Outcomes = strings.TrimPrefix(t.join.Outcomes, strings.TrimSuffix(url, t.Name))

	if err := cmp.Or(t.checkOther("to", t.to), t.checkOther("rejected", t.rejected), t.checkOther("outcomes", t.join.Outcomes)); err != nil {
		return nil, err
	}
	if t.rejected != "" && t.rejected == t.join.Outcomes {
		return nil, errors.New("--rejected cannot be the topic of --outcomes")
	}
	if t.maxRejected < 0 {
		return nil, errors.New("--max_rejected must not be negative")
	}

	if t.listen, err = parsePort(o.Port); err != nil {
		return nil, err
	}
	if t.sinceTime, err = parseSince(t.since, time.Now()); err != nil {
		return nil, err
	}
	if t.excluded, err = parsePeriods(o.Exclude); err != nil {
		return nil, err
	}
	if t.security, err = o.clientOptions(); err != nil {
		return nil, err
	}
	t.registry, err = newRegistry(o.Registry, o.Security)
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
	t := &Topic{URL: url, Name: name, brokers: strings.Split(hosts, ","), membersWait: sessionTimeout + 2*retryPause, rivalsWait: 3 * modelPeriod}
	switch {
	case strings.ContainsAny(url, "@?"):
		return nil, fmt.Errorf("the URL of a topic has no user, password or parameters; use --kafka_user, and %s or --kafka_password_file", PasswordVariable)
	case !topicName.MatchString(name) || slices.ContainsFunc(t.brokers, func(b string) bool { return !brokerName.MatchString(b) }):
		return nil, errors.New("a topic is written kafka://HOST:PORT/TOPIC, with commas between several brokers")
	}
	return t, nil
}

// checkOther checks the topic of an option, which may be empty.
func (t *Topic) checkOther(option, name string) error {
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
	if d, ok := ParseDuration(text); ok {
		return now.Add(-d), nil
	}
	return time.Time{}, fmt.Errorf("--since is a time such as 2026-05-31T12:00:00Z, or a duration such as 90m, 2h or 7d, not %q", text)
}

// ParseDuration reads a duration that is not negative, such as 90m or 7d.
func ParseDuration(text string) (time.Duration, bool) {
	if days, ok := strings.CutSuffix(text, "d"); ok {
		n, err := strconv.ParseUint(days, 10, 16)
		return time.Duration(n) * 24 * time.Hour, err == nil
	}
	d, err := time.ParseDuration(text)
	return d, err == nil && d >= 0 && text != "0"
}

// period is the time from one moment up to another.
type period struct{ from, to time.Time }

type periods []period

func (all periods) contain(t time.Time) bool {
	return slices.ContainsFunc(all, func(p period) bool { return !t.Before(p.from) && t.Before(p.to) })
}

// parsePeriods reads the values of --exclude. They have no durations, which would mean other records after a restart.
func parsePeriods(texts []string) (all periods, err error) {
	for _, text := range texts {
		first, second, _ := strings.Cut(text, "..")
		from, hasFrom := cell.ParseTime([]byte(first))
		to, hasTo := cell.ParseTime([]byte(second))
		if !hasFrom || !hasTo || !from.Before(to) {
			return nil, fmt.Errorf("--exclude is a time and a later one, such as 2026-05-31T12:00Z..2026-05-31T12:30Z, not %q", text)
		}
		all = append(all, period{from, to})
	}
	return all, nil
}

var notInGroups = regexp.MustCompile(`[^\w.-]`)

// DefaultGroup names the consumer group after a command and a model, unless --group is set.
func (t *Topic) DefaultGroup(command, model string) {
	t.defaultGroup = "jubatus-" + command + "-" + notInGroups.ReplaceAllString(model, "_")
}

// baseGroup returns the name of the group without an owner.
func (t *Topic) baseGroup() string { return cmp.Or(t.group, t.defaultGroup) }
