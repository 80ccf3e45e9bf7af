package httpd

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// series publishes values that have the same labels. A platform has tens of thousands in each scrape, and prometheus.NewConstMetric would
// build the labels again for each of them.
type series struct {
	to     chan<- prometheus.Metric
	labels []*dto.LabelPair // sorted by name
}

// with returns the series that have one more label.
func (s series) with(name, value string) series {
	s.labels = append(slices.Clip(s.labels), &dto.LabelPair{Name: &name, Value: &value})
	slices.SortFunc(s.labels, func(a, b *dto.LabelPair) int { return strings.Compare(a.GetName(), b.GetName()) })
	return s
}

func (s series) gauge(desc *prometheus.Desc, value float64) {
	s.to <- &seriesValue{desc: desc, labels: s.labels, value: value}
}

func (s series) counter(desc *prometheus.Desc, value float64) {
	s.to <- &seriesValue{desc: desc, labels: s.labels, value: value, isCounter: true}
}

type seriesValue struct {
	desc      *prometheus.Desc
	labels    []*dto.LabelPair
	value     float64
	isCounter bool
}

// Desc implements prometheus.Metric.
func (v *seriesValue) Desc() *prometheus.Desc { return v.desc }

// Write implements prometheus.Metric.
func (v *seriesValue) Write(out *dto.Metric) error {
	out.Label = v.labels
	if v.isCounter {
		out.Counter = &dto.Counter{Value: &v.value}
	} else {
		out.Gauge = &dto.Gauge{Value: &v.value}
	}
	return nil
}
