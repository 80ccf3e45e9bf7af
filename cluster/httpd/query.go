package httpd

import (
	"context"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

func bodyTooLarge(most int64) error {
	return diag.New(diag.Limit, diag.Span{}, "the body is longer than the %d MiB allowed", most>>20).
		WithHint("send it in several batches")
}

// format is a form of answers that HTTP knows.
type format struct {
	name, contentType string
	tabular           tabular.Format // Auto: one JSON document
}

// formats in the order in which they are offered; the first is the default.
var formats = []format{
	{"json", "application/json", tabular.Auto},
	{"ndjson", "application/x-ndjson", tabular.NDJSON},
	{"csv", "text/csv; charset=utf-8", tabular.CSV},
	{"arrow", "application/vnd.apache.arrow.stream", tabular.Arrow},
	{"parquet", "application/vnd.apache.parquet", tabular.Parquet},
	{"markdown", "text/markdown; charset=utf-8", tabular.Markdown},
}

// chooseFormat returns the format that ?format= names, else the one that Accept likes best.
func chooseFormat(r *http.Request) (format, error) {
	name := r.URL.Query().Get("format")
	if name == "" {
		return accepted(r.Header.Values("Accept")), nil
	}
	for _, f := range formats {
		if f.name == name {
			return f, nil
		}
	}
	return format{}, diag.New(diag.Invalid, diag.Span{}, "there is no format %q", name).WithHint("use json, ndjson, csv, arrow, parquet or markdown")
}

// codecOf returns the codec that ?compression= names, or else the default.
func codecOf(r *http.Request, f format) (codec tabular.ParquetCodec, _ error) {
	name := r.URL.Query().Get(ast.OptionCompression)
	switch {
	case name == "":
		return codec, nil
	case f.tabular != tabular.Parquet:
		return codec, diag.New(diag.Invalid, diag.Span{}, "compression is a parameter of the format parquet, not of %s", f.name).
			WithHint("to compress another format, send Accept-Encoding")
	}
	return tabular.ParquetCodecNamed(name, diag.Span{})
}

// accepted returns the format with the highest quality in Accept; the first of equals, and the default if
// it names none of ours.
func accepted(accept []string) format {
	best, quality := formats[0], 0.0
	for part := range strings.SplitSeq(strings.Join(accept, ","), ",") {
		media, params, err := mime.ParseMediaType(part)
		if err != nil {
			continue
		}
		q := 1.0
		if text, ok := params["q"]; ok {
			if q, err = strconv.ParseFloat(text, 64); err != nil {
				continue
			}
		}
		if f, ok := ofMedia(media); ok && q > quality {
			best, quality = f, q
		}
	}
	return best
}

// ofMedia returns the first format that a media range such as text/* holds.
func ofMedia(media string) (format, bool) {
	group, wild := strings.CutSuffix(media, "/*")
	for _, f := range formats {
		own, _, _ := strings.Cut(f.contentType, ";")
		if media == own || media == "*/*" || wild && strings.HasPrefix(own, group+"/") {
			return f, true
		}
	}
	return format{}, false
}

// query carries out the statement in the body.
func (s *server) query(w http.ResponseWriter, r *http.Request) {
	s.answer(w, r, func(in *asked, to api.Sink) (api.Stats, error) {
		return s.session(r).Query(r.Context(), in.request(), to)
	})
}

// request returns what was asked as the service takes it.
func (in *asked) request() api.Request {
	return api.Request{
		Base: in.Base, Text: in.Statement, Params: in.values, IdempotencyKey: in.key, Resume: in.resume, Interrupt: in.interrupt,
		Dialect: in.dialect, WarnOfDifferences: !in.meansMuster, DialectIsFixed: true, Interactive: in.interactive,
	}
}

// answer reads a request and writes what run answers, in the form that the request asks for.
func (s *server) answer(w http.ResponseWriter, r *http.Request, run func(*asked, api.Sink) (api.Stats, error)) {
	f, err := chooseFormat(r)
	if err != nil {
		fail(w, err)
		return
	}
	in, err := readAsked(w, r)
	if err != nil {
		fail(w, err)
		return
	}
	p := reading(w)
	defer p.forgive()
	in.interrupt, in.resume, in.key = p.lose, r.Header.Get(resumeHeader), idempotencyKey(r)
	a := &answer{w: w, r: r, stall: s.cfg.Stall, format: f, held: &heldWriter{w: w}, baseZone: calendar.UTC}
	if a.quoted, err = wantsQuotedIntegers(r); err != nil {
		fail(w, err)
		return
	}
	if a.sheet, err = s.sheetOf(r, f, in.Base); err != nil {
		fail(w, err)
		return
	}
	if a.codec, err = codecOf(r, f); err != nil {
		fail(w, err)
		return
	}
	if a.zone, err = zoneOf(r); err != nil {
		fail(w, err)
		return
	}
	if a.sheet != nil && a.zone != nil {
		a.sheet.Zone = a.zone
	}
	stats, err := run(in, a)
	s.requestLog.statement(r, in, stats, err)
	a.end(stats, err)
}

// answer is the sink of one request. The beginning of an answer is held back, so that what goes wrong
// before it is sent gets a status of its own.
type answer struct {
	w      http.ResponseWriter
	format format
	held   *heldWriter
	out    tabular.Writer
	sheet  *rowtext.Sheet // CSV is written for spreadsheets
	codec  tabular.ParquetCodec
	quoted bool     // JSON has large integers as texts
	closed bool     // out is
	said   *message // of a statement without rows; it waits for the warnings that may follow it

	zone      *calendar.Zone // that the request asks for, or nil
	baseZone  *calendar.Zone
	zoning    *rowtext.Zoning
	ofColumns []diag.Warning // see warnOfColumns

	r            *http.Request
	stall        time.Duration
	*watchStream // of a WATCH, in place of out
}

// Begin begins the answer.
func (a *answer) Begin(sch *arrow.Schema) (err error) {
	a.w.Header().Set("Content-Type", a.format.contentType)
	a.zoning = rowtext.NewZoning(sch, a.zone)
	sch = a.zoning.Schema()
	a.warnOfColumns(sch)
	var to io.Writer = a.held
	if a.quoted && strings.HasSuffix(a.format.name, "json") {
		to = &integerQuoter{to: to}
	}
	switch {
	case a.sheet != nil:
		a.out, err = tabular.NewSheetWriter(to, a.sheet, sch)
	case a.format.tabular == tabular.Auto:
		a.out, err = tabular.NewDocument(to, sch)
	case a.format.tabular == tabular.Parquet:
		a.out, err = tabular.NewParquetWriter(to, a.codec, sch)
	default:
		a.out, err = tabular.NewWriter(to, a.format.tabular, sch)
	}
	return err
}

// Record sends rows.
func (a *answer) Record(r arrow.Record) error {
	r = a.zoning.Convert(r)
	defer r.Release()
	return a.out.Write(r)
}

// Borrows says that no writer keeps anything of a record.
func (*answer) Borrows() bool { return true }

// Streams says whether the form can be made in pieces. It is asked before there is a writer.
func (a *answer) Streams() bool {
	return a.format.tabular == tabular.Auto || a.sheet == nil && tabular.InPieces(a.format.tabular)
}

// Encode makes a piece of rows.
func (a *answer) Encode(dst []byte, rec arrow.Record) ([]byte, error) {
	rec = a.zoning.Convert(rec)
	defer rec.Release()
	return a.out.(tabular.PieceWriter).Encode(dst, rec)
}

// Encoded sends a piece.
func (a *answer) Encoded(piece []byte, _ int64) error {
	return a.out.(tabular.PieceWriter).WritePiece(piece)
}

// HoldBack keeps up to holdBytesOfShort from the client.
func (a *answer) HoldBack() { a.held.most = holdBytesOfShort }

// End writes what a format keeps for its end: of Parquet the last row group, which may be all rows.
func (a *answer) End(ctx context.Context) error {
	if a.out == nil || a.format.tabular != tabular.Parquet {
		return nil
	}
	a.held.until = ctx
	defer func() { a.held.until = nil }()
	a.closed = true
	return a.out.Close()
}

// Message answers a statement that has no rows.
func (a *answer) Message(text string) error {
	public, _, secret := strings.Cut(text, protocol.SecretFollows)
	if secret {
		public += protocol.SecretInBody
		a.w.Header().Set("Cache-Control", "no-store")
	}
	a.w.Header().Set("Muster-Message", headerText(public))
	if text == api.ReplayedMessage {
		markReplayed(a.w)
	}
	a.said = &message{Message: text}
	if secret {
		a.said.Secret = protocol.SecretOf(text)
	}
	return nil
}

// headerText makes a text fit for a header: names may hold any character.
func headerText(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// end finishes the answer. An error after the first byte cannot change the status: NDJSON ends with a
// line that says so, every other format is cut off, which no client takes for a whole answer.
func (a *answer) end(stats api.Stats, err error) {
	if err == nil && a.out != nil {
		err = a.finish(stats)
	}
	if err != nil && a.r.Context().Err() == nil { // a client that has left, as each of a WATCH does, is no failure
		outcomeOf(a.w).failure = failureOf(err)
	}
	switch {
	case a.watchStream != nil:
		a.close(err)
	case a.said != nil:
		a.said.Warnings = warningsOf(stats.Warnings)
		if stats.Effects != (protocol.Effects{}) {
			a.said.Effects = &stats.Effects
		}
		writeJSON(a.w, http.StatusOK, a.said)
	case err == nil:
	case a.out == nil:
		fail(a.w, err)
	case !a.held.sent:
		a.w.Header().Del("Content-Type")
		fail(a.w, err)
	case a.format.tabular == tabular.NDJSON:
		_ = a.out.Close()
		fmt.Fprintf(a.held, "{\"@error\":%s}\n", mustJSON(ProblemOf(err)))
	default:
		panic(http.ErrAbortHandler)
	}
}

// finish ends an answer that is whole.
func (a *answer) finish(stats api.Stats) error {
	said := fmt.Sprintf(`"rows":%d,"elapsed_ms":%.3f,"clock":%d`, stats.Rows, float64(stats.Elapsed.Microseconds())/1000, stats.Clock)
	if warnings := slices.Concat(stats.Warnings, a.ofColumns); len(warnings) > 0 {
		said += `,"warnings":` + string(mustJSON(warningsOf(warnings)))
	}
	if doc, ok := a.out.(*tabular.Document); ok {
		if err := doc.Finish(`"stats":{` + said + `}`); err != nil {
			return err
		}
		a.sayStats(stats)
		return a.held.Flush()
	}
	if !a.closed {
		if err := a.out.Close(); err != nil {
			return err
		}
	}
	a.sayStats(stats) // what Close has sent may have been the beginning
	if a.format.tabular == tabular.NDJSON {
		fmt.Fprintf(a.held, "{\"@end\":{%s}}\n", said)
	}
	return a.held.Flush()
}

// What is said of an answer that is whole: how many rows it has, and how many milliseconds the server took for
// it. They are headers of an answer that was held back until it was whole, trailers of one that was sent on the
// way.
const (
	rowsHeader    = "Muster-Rows"
	elapsedHeader = "Muster-Elapsed"
)

func (a *answer) sayStats(stats api.Stats) {
	prefix := ""
	if a.held.sent {
		prefix = http.TrailerPrefix
	}
	a.w.Header().Set(prefix+rowsHeader, strconv.FormatInt(stats.Rows, 10))
	a.w.Header().Set(prefix+elapsedHeader, strconv.FormatFloat(float64(stats.Elapsed.Microseconds())/1000, 'f', 3, 64))
}

// holdBytes is how much of an answer is held back. Most statements that fail do so before it is full.
const holdBytes = 64 << 10

// holdBytesOfShort has room for the most groups that a caller without the role export gets, at 800 bytes each.
const holdBytesOfShort = 8 << 20

// heldWriter holds the beginning of an answer back until there is more than holdBytes of it.
type heldWriter struct {
	w     io.Writer
	most  int             // in place of holdBytes, if it is more
	until context.Context // if not nil, nothing is written once it has ended
	held  []byte
	sent  bool
}

// Write holds or sends bytes.
func (h *heldWriter) Write(p []byte) (int, error) {
	if h.until != nil && h.until.Err() != nil {
		return 0, h.until.Err()
	}
	if h.sent {
		return h.w.Write(p)
	}
	if h.held = append(h.held, p...); len(h.held) <= max(h.most, holdBytes) {
		return len(p), nil
	}
	return len(p), h.Flush() // in one write, whose size decides about compression
}

// Flush sends what is held.
func (h *heldWriter) Flush() error {
	h.sent = true
	_, err := h.w.Write(h.held)
	h.held = nil
	return err
}
