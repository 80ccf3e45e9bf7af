package load

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
)

// Report says what a load did.
type Report struct {
	begin    time.Time
	read     int64       // source rows of this run
	files    int         // 0 unless the statement names a list, a folder or a pattern
	filtered int64       // rows that WHERE has left out
	good     int64       // valid rows that passed WHERE
	stored   int64       // valid rows that were written; contacts count even if unchanged
	before   int64       // source rows that earlier runs of a positional load brought in
	tally    *diff.Tally // nil unless the rows were compared to the end
	written  client.Written
	created  string // the noun for created records: contact, or row for a look-up
	reasons  map[string]int64
	preview  string           // a dry run's text, which replaces the usual report
	made     []tabular.Notice // lines about schema changes
	notes    []tabular.Notice // other warnings
	took     []time.Duration  // the commit latency of each request

	triggers *protocol.Triggers
	sum      *sum // nil unless an upload has asked for one
	// suppressed is how many of the rejected rows of a dry run would not stop the load.
	suppressed int64

	// These are for the answer to an upload.
	fileColumns []string
	columns     []protocol.CopiedColumn
	rejections  []tabular.RowError            // the first ones
	examples    map[string][]tabular.RowError // the first ones of each reason
	onRejected  func(rows []tabular.RowError) // gets all of them; may be nil
	streamedTo  int64                         // the last row that onRejected has got; a run that reads the file again does not repeat it
	refusals    map[string]int64              // by reason, the rows that the server has rejected, whose lines are not known
	foreseen    []string                      // what a dry run says of triggers and consents
	wouldGet    *protocol.Triggers            // the same in numbers
	wouldLift   uint64
}

func newReport() *Report {
	return &Report{begin: time.Now(), reasons: map[string]int64{}, examples: map[string][]tabular.RowError{}}
}

// restart forgets what was counted, for a load that begins again at the first row.
func (r *Report) restart() {
	fresh := newReport()
	fresh.begin = r.begin
	fresh.files = r.files
	fresh.streamedTo = r.streamedTo
	fresh.onRejected = r.onRejected
	*r = *fresh
}

// Acknowledged returns the median and 99th-percentile commit latency of the requests.
func (r *Report) Acknowledged() (half, most time.Duration) {
	if len(r.took) == 0 {
		return 0, 0
	}
	took := slices.Sorted(slices.Values(r.took))
	return took[len(took)/2], took[len(took)*99/100]
}

func (r *Report) add(w *client.Written) {
	r.written.Created += w.Created
	r.written.Updated += w.Updated
	r.written.Events += w.Events
	r.written.Duplicates += w.Duplicates
	r.written.Repeated += w.Repeated
	r.written.Missing += w.Missing
	r.written.Skipped += w.Skipped
	r.written.Outdated += w.Outdated
	r.written.Erased += w.Erased
	r.written.Lifted += w.Lifted
	r.written.KeptOptOuts += w.KeptOptOuts
	r.good -= int64(w.Rejected) // which the block counts as good
	r.stored -= int64(w.Rejected + w.Duplicates + w.Erased)
	for i := range w.Rejected {
		text := "other reasons"
		if i < uint64(len(w.Errors)) {
			text = tabular.RowError{Reason: w.Errors[i].Reason}.Kind()
		}
		r.reasons[text]++
		if r.refusals == nil {
			r.refusals = map[string]int64{}
		}
		r.refusals[text]++
	}
}

func (r *Report) count(b block) {
	r.read += b.source
	r.good += b.good
	r.filtered += b.filtered
	r.stored += b.stored
	r.rejections = append(r.rejections, b.rejected[:min(len(b.rejected), listedRejections-len(r.rejections))]...)
	for _, bad := range b.rejected {
		text := bad.Kind()
		if _, ok := r.reasons[text]; !ok && len(r.reasons) >= maxReasons {
			text = "other reasons"
		}
		r.reasons[text]++
		if len(r.examples[text]) < listedExamples {
			r.examples[text] = append(r.examples[text], bad)
		}
	}
	if r.onRejected != nil && len(b.rejected) > 0 && (b.source == 0 || b.rejected[0].Row > r.streamedTo) {
		r.streamedTo = b.rejected[len(b.rejected)-1].Row
		r.onRejected(b.rejected)
	}
}

// compared adopts the comparison's tally after all blocks are counted. Any duplicates that the shards dropped repeat an id from
// earlier in the file.
func (r *Report) compared(t *diff.Tally) {
	t.Dropped(r.written.Duplicates)
	r.tally = t
	r.written.Duplicates = 0
}

// noteColumns notes the columns of a batch that the ones before did not have.
func (r *Report) noteColumns(b *tabular.Batch) {
	for i := len(r.fileColumns); i < len(b.Columns); i++ {
		r.fileColumns = append(r.fileColumns, b.Columns[i].Name)
	}
}

func (r *Report) note(texts ...string) { r.notes = append(r.notes, tabular.NoticesOf(texts...)...) }

// maxReasons bounds the number of distinct reasons, since a reason may quote a value.
const maxReasons = 1000

// Rows returns how many rows this run stored.
func (r *Report) Rows() int64 { return r.stored }

func (r *Report) rejected() int64 { return r.read - r.filtered - r.good }

// Elapsed returns how long the run has taken.
func (r *Report) Elapsed() time.Duration { return time.Since(r.begin) }

// empty says whether there is nothing to report.
func (r *Report) empty() bool { return r.read == 0 && len(r.notes) == 0 && r.triggers == nil }

// String returns the report as people read it.
func (r *Report) String() string {
	if r.preview != "" {
		return r.preview
	}
	var b strings.Builder
	took := r.Elapsed()
	fmt.Fprintf(&b, "%s in", counted(r.stored, "row"))
	if r.files > 0 {
		fmt.Fprintf(&b, " from %s", counted(int64(r.files), "file"))
	}
	rejected := r.rejected()
	if rejected > 0 {
		fmt.Fprintf(&b, ", %s rejected", phrase.Thousands(rejected))
	}
	if r.before > 0 {
		fmt.Fprintf(&b, ", after %s rows of the file that were read before", phrase.Thousands(r.before))
	}
	if n := r.written.Repeated; n > 0 {
		fmt.Fprintf(&b, ", %s of them had arrived before the cut", phrase.Thousands(int64(n)))
	}
	fmt.Fprintf(&b, " (%s, %s rows/s)", took.Round(10*time.Millisecond), phrase.Thousands(int64(float64(r.read)/took.Seconds())))
	if w := r.written; w.Created > 0 {
		fmt.Fprintf(&b, "; %s created", counted(int64(w.Created), r.created))
	}
	for _, text := range r.outcomes() {
		b.WriteString("; " + text)
	}
	r.writeReasons(&b)
	for _, n := range r.lines() {
		fmt.Fprintf(&b, "\n  %s", n)
	}
	return b.String()
}

// outcomes describes what happened to valid rows, other than being stored.
func (r *Report) outcomes() (said []string) {
	if r.tally != nil && r.tally.Summary() != "" {
		said = append(said, r.tally.Summary())
	}
	return append(said, r.otherOutcomes()...)
}

// otherOutcomes are those that the comparison does not count.
func (r *Report) otherOutcomes() (said []string) {
	if r.filtered > 0 {
		said = append(said, phrase.Thousands(r.filtered)+" left out by WHERE")
	}
	if n := r.written.Skipped; n > 0 {
		said = append(said, counted(int64(n), "row")+" named a contact that exists and changed nothing")
	}
	if n := r.written.Missing; n > 0 {
		said = append(said, counted(int64(n), "row")+" named no contact and changed nothing")
	}
	if n := r.written.Outdated; n > 0 {
		said = append(said, counted(int64(n), "row")+" left newer values as they were")
	}
	if n := r.written.Erased; n > 0 {
		said = append(said, counted(int64(n), "row")+" left out for an erasure during the load")
	}
	if n := r.written.Duplicates; n > 0 {
		said = append(said, phrase.Thousands(int64(n))+" events were in already by their id")
	}
	if n := r.written.Lifted; n > 0 {
		said = append(said, protocol.LiftedConsents(n, false))
	}
	if n := r.written.KeptOptOuts; n > 0 {
		said = append(said, phrase.Counted(n, "earlier opt-out")+" kept, although the file says otherwise")
	}
	return said
}

// lines returns what the report says beside its numbers.
func (r *Report) lines() []string {
	return slices.Concat(tabular.TextsOf(r.notices()), r.triggers.Lines(false))
}

// notices is the one list from which a report prints its warnings.
func (r *Report) notices() (said []tabular.Notice) {
	if r.tally != nil {
		said = r.tally.Notices()
	}
	return slices.Concat(said, r.made, r.notes)
}

func counted(n int64, what string) string {
	if n != 1 {
		what += "s"
	}
	return phrase.Thousands(n) + " " + what
}

// sortedReasons returns why rows were rejected, the most frequent reason first.
func (r *Report) sortedReasons() []string {
	return slices.SortedFunc(maps.Keys(r.reasons), func(x, y string) int {
		if r.reasons[x] != r.reasons[y] {
			return int(r.reasons[y] - r.reasons[x])
		}
		return strings.Compare(x, y)
	})
}

// writeReasons lists the most frequent reasons.
func (r *Report) writeReasons(b *strings.Builder) {
	reasons := r.sortedReasons()
	const most = 5
	for i, text := range reasons {
		if i == most {
			fmt.Fprintf(b, "\n  and %d other reasons", len(reasons)-most)
			return
		}
		fmt.Fprintf(b, "\n  %s: %s", text, counted(r.reasons[text], "row"))
	}
}
