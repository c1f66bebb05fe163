package learner

import (
	"context"
	"strconv"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

// This file reports the metrics of a server and its model to Prometheus.

var (
	updateCalls = metrics.Counter("jubatus_updates_total",
		"Calls that have changed the model.")
	examplesLearned = metrics.Counter("jubatus_examples_total",
		"Examples that the server has learned itself, not those of other servers.")
	modelMemory = metrics.Gauge("jubatus_model_memory_bytes",
		"Memory of the model, as of the last garbage collection.")
	modelMemoryLimit = metrics.Gauge("jubatus_model_memory_limit_bytes",
		"Size at which the model drops features, or else learns no more (--max_model).")
	modelSaved = metrics.Gauge("jubatus_model_saved_timestamp_seconds",
		"Time when the model was last saved.")

	mixRounds = metrics.Counter("jubatus_mix_rounds_total",
		"MIX rounds whose result the server has received: usually one a second while it learns, or with ZooKeeper every 16 seconds.")
	mixDuration = metrics.Counter("jubatus_mix_duration_seconds_total",
		"Time that MIX rounds took, each from when the server sent what it had learned until it had the result.")
	mixBytes = metrics.Counter("jubatus_mix_received_bytes_total",
		"Size of the results of MIX rounds.")
	mixLast = metrics.Gauge("jubatus_mix_last_timestamp_seconds",
		"Time of the last MIX round.")
	mixLed = metrics.Counter("jubatus_mix_led_total",
		"MIX rounds that the server has led, by result: ok or failed.", "code")
	mixLeftOut = metrics.Counter("jubatus_mix_left_out_total",
		"Servers that were missing in rounds that this server has led, each counted once a round.")
	mixUnshared = metrics.Gauge("jubatus_mix_unshared_examples",
		"Examples learned since the last MIX, which the other servers have not received yet.")
	mixDelay = metrics.Gauge("jubatus_mix_unshared_age_seconds",
		"Age of the oldest update that the server has not shared yet; 0 if there is none.")
)

// modelSizes lists the entries of an engine's status that give the size of its model, and the Prometheus metric for
// each. Entries with the same metric are added up.
var modelSizes = []struct {
	key    string
	metric *metrics.Metric
}{
	{"num_classes", modelLabels},
	{"num_features", modelFeatures},
	{"dropped_features", droppedFeatures},
	{"dropped_values", droppedValues},
	{"num_series", modelSeries},
	{"dropped_points", droppedPoints},
	{"predictions_waiting", predictionsWaiting},
	{"predictions_expired", predictionsExpired},
	{"predictions_displaced", predictionsDisplaced},
	{"num_rows", modelRows},
	{"data", modelRows},          // the status key under which nearest_neighbor reports its rows
	{"num_id", modelRows},        // the status key under which anomaly's method light_lof reports its rows
	{"num_id_master", modelRows}, // the status key under which anomaly's method lof reports its rows
	{"num_id_diff", modelRows},
	{"local_node_num", modelNodes},
	{"local_edge_num", modelEdges},
}

var (
	modelLabels   = metrics.Gauge("jubatus_model_labels", "Labels in the model.")
	modelFeatures = metrics.Gauge("jubatus_model_features", "Features for which the model has weights. If this never levels off, a key may contain an id.")
	modelRows     = metrics.Gauge("jubatus_model_rows", "Rows in the model.")
	modelSeries   = metrics.Gauge("jubatus_model_series", "Series that an anomaly detector follows.")
	modelNodes    = metrics.Gauge("jubatus_model_nodes", "Nodes of the graph on this server.")
	modelEdges    = metrics.Gauge("jubatus_model_edges", "Edges of the graph on this server.")

	droppedFeatures = metrics.Counter("jubatus_model_dropped_features_total", "Features that the model has evicted to stay within --max_model.")
	droppedValues   = metrics.Counter("jubatus_model_dropped_values_total", "New values that a large model has not admitted as features; get_status names the main column. For an anomaly detector, keys and strings that it has not kept.")
	droppedPoints   = metrics.Counter("jubatus_model_dropped_points_total", "Points of series that an anomaly detector does not follow, because it is full or they are too rare.")

	predictionsWaiting   = metrics.Gauge("jubatus_predictions_waiting", "Answers of predict or choose that wait for their labels or rewards.")
	predictionsExpired   = metrics.Counter("jubatus_predictions_expired_total", "Answers of predict or choose that got no label or reward within label_timeout or reward_timeout.")
	predictionsDisplaced = metrics.Counter("jubatus_predictions_displaced_total", "Answers of predict or choose that were dropped before their timeout, for lack of room.")
)

// qualityMetrics maps the names of the metrics of engine.Evaluated to metrics.
var qualityMetrics = map[string]*metrics.Metric{
	"evaluated": metrics.Counter("jubatus_quality_evaluated_total",
		"Examples or rewards with which the model was evaluated before it learned them."),
	"drifts": metrics.Counter("jubatus_quality_drifts_total",
		"Times that the model has suddenly become worse, because the data have changed."),
	"label_shifts": metrics.Counter("jubatus_quality_label_shifts_total",
		"Times that the share of a label among a classifier's examples has jumped."),
	"accuracy": metrics.Gauge("jubatus_quality_accuracy",
		"Share of the last 500 examples whose label the model had predicted, from 0 to 1."),
	"log_loss": metrics.Gauge("jubatus_quality_log_loss",
		"Mean logarithmic loss of the last 500 predictions; 0 is perfect."),
	"mae": metrics.Gauge("jubatus_quality_mean_absolute_error",
		"Mean absolute error of the last 500 estimates."),
	"rmse": metrics.Gauge("jubatus_quality_root_mean_square_error",
		"Root of the mean square error of the last 500 estimates."),
	"ndcg": metrics.Gauge("jubatus_quality_ndcg",
		"Mean nDCG@10 of a recommender for the last 500 tested updates, from 0 to 1."),
	"popularity_ndcg": metrics.Gauge("jubatus_quality_popularity_ndcg",
		"Mean nDCG@10 of the recently most popular items for the same updates."),
	"mean_reward": metrics.Gauge("jubatus_quality_mean_reward",
		"Mean of the last 500 rewards."),
}

// metrics returns the collector of the server's metrics.
func (s *Server) metrics() metrics.Collector {
	session := coord.Metrics(func() coord.Coordinator { return s.cluster.coordinator })
	return func(set metrics.Set) {
		set(updateCalls, float64(s.executor.updates.Load()))
		set(examplesLearned, float64(s.executor.learnedExamples.Load()))
		if s.sizeLimiter.max > 0 {
			set(modelMemory, float64(s.sizeLimiter.size.Load()))
			set(modelMemoryLimit, float64(s.sizeLimiter.max))
		}
		if saved := s.files.saved.Load(); saved != nil && saved.at > 0 {
			set(modelSaved, float64(saved.at))
		}
		if s.cluster != nil {
			session(set)
		}
		if !s.admission.hasEngineAndJournal() {
			return
		}
		for m, value := range s.model.currentReport().metricValues() {
			set(m, value)
		}
		s.model.journal.Metrics(set)
		s.skew.collectMetrics(set)
		if s.cluster != nil {
			collectMixMetrics(s.cluster.mixer.Stats(), set)
			s.cluster.handover.Metrics(set)
			s.cluster.watchdog.Metrics(set)
		}
	}
}

func collectMixMetrics(s mix.Stats, set metrics.Set) {
	set(mixRounds, float64(s.Rounds))
	set(mixDuration, s.Took.Seconds())
	set(mixBytes, float64(s.Bytes))
	if len(s.Recent) > 0 {
		set(mixLast, float64(s.Recent[len(s.Recent)-1].At.UnixMilli())/1000)
	}
	set(mixLed, float64(s.Led), "ok")
	set(mixLed, float64(s.Failed), "failed")
	set(mixLeftOut, float64(s.LeftOut))
	set(mixUnshared, float64(s.Unshared))
	set(mixDelay, s.Delay.Seconds())
}

// metricValues returns the values of the model's metrics in r.
func (r *engineReport) metricValues() map[*metrics.Metric]float64 {
	values := make(map[*metrics.Metric]float64)
	for _, size := range modelSizes {
		if value, err := strconv.ParseFloat(r.status[size.key], 64); err == nil {
			values[size.metric] += value
		}
	}
	for _, q := range r.quality {
		if m := qualityMetrics[q.Name]; m != nil {
			values[m] = q.Value
		}
	}
	return values
}

// listClusterProcesses returns the processes of all clusters, or only the server if it is
// standalone.
func (s *Server) listClusterProcesses(ctx context.Context) ([]activity.Process, error) {
	if s.cluster != nil {
		return wanted.Processes(ctx, s.cluster.coordinator)
	}
	self := coord.Identity{Host: s.opts.Addr, Port: s.opts.Port}
	return []activity.Process{{Addr: self.Addr(), Kind: activity.Server, Cluster: activity.Cluster{Type: s.opts.Type}}}, nil
}
