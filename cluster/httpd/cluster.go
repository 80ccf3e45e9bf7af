package httpd

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
)

func init() {
	register(
		route{pattern: "GET /v1/cluster", name: "clusterStatus", summary: "Describe the nodes and groups", handle: (*server).clusterStatus, answer: node.Status{}},
		route{
			pattern: "GET /v1/cluster/may-stop", name: "mayStop", summary: "Say whether a node may stop now", handle: (*server).mayStop,
			params: []string{"node"}, answer: node.StopAnswer{}, others: map[int]any{http.StatusConflict: node.StopAnswer{}},
		},
		route{pattern: "POST /v1/cluster", name: "operate", summary: "Change the cluster", handle: (*server).operate, body: node.Operation{}, answer: message{}},
	)
}

func (s *server) clusterStatus(w http.ResponseWriter, r *http.Request) {
	st, err := s.session(r).ClusterStatus(r.Context())
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, st)
}

// mayStop says no by its status too, for hooks that look at nothing else.
func (s *server) mayStop(w http.ResponseWriter, r *http.Request) {
	var answer node.StopAnswer
	st, err := s.session(r).ClusterStatus(r.Context())
	if err == nil {
		answer, err = node.MayStop(st, r.URL.Query().Get("node"))
	}
	switch {
	case err != nil:
		fail(w, err)
	case answer.MayStop:
		writeJSON(w, http.StatusOK, answer)
	default:
		writeJSON(w, http.StatusConflict, answer)
	}
}

func (s *server) operate(w http.ResponseWriter, r *http.Request) {
	var op node.Operation
	if !readJSON(w, r, &op) {
		return
	}
	said, err := s.session(r).Operate(r.Context(), op)
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, message{Message: said})
}

// clusterMetrics publishes the nodes as this one sees them, and its own replicas.
type clusterMetrics struct{ svc *api.Service }

var (
	clusterVersion = prometheus.NewDesc("muster_cluster_version", "The version of the cluster.", nil, nil)
	clusterAlarms  = prometheus.NewDesc("muster_cluster_alarms", "Alarms that muster admin status shows.", nil, nil)
	alarmsByKind   = prometheus.NewDesc("muster_cluster_alarms_by_kind", "Alarms of each kind that muster admin status shows.", []string{"kind"}, nil)
	clusterSettled = prometheus.NewDesc("muster_cluster_settled", "1 if nothing is left to move, and every voter is up and has caught up.", nil, nil)
	linkCut        = prometheus.NewDesc("muster_link_cut", "1 for each node that cannot call another, though both run.", []string{"from", "to"}, nil)
	nodeUp         = prometheus.NewDesc("muster_node_up", "1 if the node answers this one.", []string{"node"}, nil)
	groupHasLeader = prometheus.NewDesc("muster_group_has_leader", "1 if this node knows a leader of the group.", []string{"group"}, nil)
	groupLeader    = prometheus.NewDesc("muster_group_leader", "1 if this node leads the group.", []string{"group"}, nil)
	groupLag       = prometheus.NewDesc("muster_group_lag_entries", "Entries by which this node's replica is behind.", []string{"group"}, nil)
	groupElections = prometheus.NewDesc("muster_group_elections_total", "Elections that this node's replica has seen.", []string{"group"}, nil)
)

// Describe names the metrics.
func (clusterMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{clusterVersion, clusterAlarms, alarmsByKind, clusterSettled, linkCut, nodeUp, groupHasLeader, groupLeader, groupLag, groupElections} {
		to <- d
	}
}

// Collect asks no other node.
func (c clusterMetrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	st, self := c.svc.ClusterMetrics(), ""
	gauge(clusterVersion, float64(st.Version))
	gauge(clusterAlarms, float64(len(st.Alarms)))
	gauge(clusterSettled, oneIf(st.Settled))
	for _, kind := range node.AlarmKinds() {
		gauge(alarmsByKind, float64(st.AlarmKinds[kind]), kind)
	}
	for _, c := range st.CutLinks {
		gauge(linkCut, 1, c.From, c.To)
	}
	for _, n := range st.Nodes {
		if gauge(nodeUp, oneIf(n.Up), n.Name); n.Self {
			self = n.Name
		}
	}
	for _, g := range st.Groups {
		gauge(groupHasLeader, oneIf(g.Leader != ""), g.Name)
		for _, r := range g.Replicas {
			if r.Node == self {
				gauge(groupLeader, oneIf(g.Leader == self), g.Name)
				gauge(groupLag, float64(r.Lag), g.Name)
				to <- prometheus.MustNewConstMetric(groupElections, prometheus.CounterValue, float64(r.Elections), g.Name)
			}
		}
	}
}

func oneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
