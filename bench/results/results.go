// Package results holds the recorded run, performance.json, and writes the manual's tables and chart from it.
// It measures nothing: bench/performance does.
package results

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
)

// Run is one measurement, of one program on one machine.
type Run struct {
	Date        string            `json:"date"`
	Program     string            `json:"program"` // its version and commit
	Machine     string            `json:"machine"`
	PeerThreads int               `json:"peer_threads"`
	Tables      map[string]*Table `json:"tables"` // by the names that pages use
	Datasets    []Dataset         `json:"datasets"`
}

// Dataset has the times of all queries over the same data.
type Dataset struct {
	Title         string   `json:"title"`
	Generated     bool     `json:"generated"`
	UsedForTuning bool     `json:"used_for_tuning"` // Muster was optimised with these queries at hand
	Databases     []string `json:"databases"`       // Muster is the first
	Queries       []Query  `json:"queries"`
}

// Query is a statement with its processor time in each database of its dataset, or 0 where it was not run.
type Query struct {
	Name         string    `json:"name"`
	Statement    string    `json:"statement"`
	Milliseconds []float64 `json:"cpu_ms"`
}

// Load reads what Save has written.
func Load(path string) (*Run, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var run Run
	return &run, json.Unmarshal(text, &run)
}

// origin says when, what and where the run has measured.
func (r *Run) origin() string { return r.Date + ", " + r.Program + "; " + r.Machine }

// Save writes the run as JSON.
func (r *Run) Save(path string) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // statements have < and >
	encoder.SetIndent("", "\t")
	if err := encoder.Encode(r); err != nil {
		return err
	}
	return os.WriteFile(path, text.Bytes(), 0o644)
}

// Table returns the times of each query.
func (d *Dataset) Table() *Table {
	table := &Table{Title: d.Title + ", CPU ms"}
	for _, q := range d.Queries {
		for i, ms := range q.Milliseconds {
			if ms > 0 {
				table.Set(q.Name, d.Databases[i], ms)
			}
		}
	}
	return table
}

// speedups returns the fastest peer's time divided by Muster's for each query that a peer has run, in ascending order.
func (d *Dataset) speedups() (all []float64) {
	for _, q := range d.Queries {
		peers := slices.DeleteFunc(slices.Clone(q.Milliseconds[1:]), func(ms float64) bool { return ms == 0 })
		if len(peers) > 0 {
			all = append(all, slices.Min(peers)/q.Milliseconds[0])
		}
	}
	slices.Sort(all)
	return all
}
