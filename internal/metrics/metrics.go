// Package metrics describes the metrics that processes report to Prometheus.
//
// Metrics are read from existing counters when Prometheus asks for them, so that they
// cost nothing in between:
//
//	var rounds = metrics.Counter("jubatus_mix_rounds_total", "MIX rounds …")
//
//	collector := metrics.Collector(func(set metrics.Set) { set(rounds, float64(stats.Rounds)) })
package metrics

//go:generate go test -run TestReferenceIsCurrent -update

import "github.com/prometheus/client_golang/prometheus"

// Metric is the description of a metric.
type Metric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

// Counter describes a metric that only grows. Its name ends with _total.
func Counter(name, help string, labels ...string) *Metric {
	return &Metric{prometheus.NewDesc(name, help, labels, nil), prometheus.CounterValue}
}

// Gauge describes a metric that can grow and shrink.
func Gauge(name, help string, labels ...string) *Metric {
	return &Metric{prometheus.NewDesc(name, help, labels, nil), prometheus.GaugeValue}
}

// Set reports a metric, with a value for each of its labels.
type Set func(m *Metric, value float64, labels ...string)

// Collector is a prometheus.Collector. It is called each time that the metrics are
// needed, possibly concurrently.
type Collector func(set Set)

// Describe implements prometheus.Collector. It describes nothing, because a process
// need not have all metrics at all times.
func (Collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c Collector) Collect(all chan<- prometheus.Metric) {
	c(func(m *Metric, value float64, labels ...string) {
		all <- prometheus.MustNewConstMetric(m.desc, m.kind, value, labels...)
	})
}

// Flag returns 1 for true and 0 for false.
func Flag(v bool) float64 {
	if v {
		return 1
	}
	return 0
}
