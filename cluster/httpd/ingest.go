package httpd

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// Limits of a body of rows.
const (
	maxRowsBody  = 64 << 20  // as it is sent
	maxRowsPlain = 256 << 20 // after decompression
	maxRatio     = 200       // decompressed bytes for each byte sent
	maxLoadBody  = 1 << 20
	maxIDsBody   = 4 << 30 // the ids of a segment, which are not kept in memory
	maxBlockBody = 64 << 20
)

// contacts takes a batch of contacts.
func (s *server) contacts(w http.ResponseWriter, r *http.Request) {
	s.ingest(w, r, intake.Request{Target: "contacts"})
}

// events takes a batch of events of one type.
func (s *server) events(w http.ResponseWriter, r *http.Request) {
	s.ingest(w, r, intake.Request{Target: r.PathValue("type"), Event: true})
}

// objects takes a batch of objects of one type.
func (s *server) objects(w http.ResponseWriter, r *http.Request) {
	s.ingest(w, r, intake.Request{Target: r.PathValue("type"), Object: true})
}

// lookups takes a batch of rows of a look-up.
func (s *server) lookups(w http.ResponseWriter, r *http.Request) {
	s.ingest(w, r, intake.Request{Target: r.PathValue("lookup"), Lookup: true})
}

func (s *server) ingest(w http.ResponseWriter, r *http.Request, req intake.Request) {
	if queryOf(r).Has("load") {
		s.block(w, r)
		return
	}
	opt, err := bodyOptions(r)
	if err == nil {
		err = cmp.Or(readWhose(r, &req), readRowRules(r, &req))
	}
	if req.Counted = queryOf(r).Has(ast.OptionTriggers); err == nil {
		req.Effects, err = readEffects(r)
	}
	if err != nil {
		s.requestLog.rows(r, nil, err)
		fail(w, err)
		return
	}
	req.Base, req.BatchKey = r.PathValue("base"), batchKey(r)
	req.Options = opt
	req.Options.MaxBytes = maxRowsPlain
	res, err := s.rows(w, r, req)
	s.requestLog.rows(r, res, err)
	if err != nil {
		fail(w, err)
		return
	}
	if res.Repeated > 0 && res.Created+res.Updated+res.Events+res.Objects == 0 {
		markReplayed(w)
	}
	status := http.StatusOK
	if res.Rejected > 0 && res.Rejected == res.Rows { // a client that looks at no body is to notice
		status = http.StatusUnprocessableEntity
	}
	writeJSON(w, status, res)
}

// queryOf returns the parameters of a URL to be read. Most requests with rows have none, and need no map.
func queryOf(r *http.Request) url.Values {
	if r.URL.RawQuery == "" {
		return nil
	}
	return r.URL.Query()
}

// rows reads the body and takes its rows.
func (s *server) rows(w http.ResponseWriter, r *http.Request, req intake.Request) (res *intake.Result, err error) {
	err = withRows(w, r, maxRowsBody, func(body io.Reader) (err error) {
		req.Body = body
		req.Size = r.ContentLength
		res, err = s.session(r).Ingest(r.Context(), req)
		return err
	})
	return res, err
}

// withRows calls take with a body of rows, of which at most a number of bytes are read.
func withRows(w http.ResponseWriter, r *http.Request, most int64, take func(io.Reader) error) error {
	if r.ContentLength > most {
		return rowsTooLarge(r, most)
	}
	return take(limitedRows{http.MaxBytesReader(w, r.Body, most)})
}

// rowsTooLarge refuses a body by the length that it announces.
func rowsTooLarge(r *http.Request, most int64) error {
	return diag.New(diag.Limit, diag.Span{}, "the body has %d bytes, more than the %d MiB allowed; no row is in", r.ContentLength, most>>20).
		WithHint("send it in several batches")
}

// limitedRows ends with an error of the user at the limit, to which the reader of the rows adds how many are in.
type limitedRows struct{ io.Reader }

// Read is part of io.Reader.
func (l limitedRows) Read(p []byte) (int, error) {
	n, err := l.Reader.Read(p)
	if over, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = bodyTooLarge(over.Limit)
	}
	return n, err
}

func mediaType(r *http.Request) string {
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return strings.ToLower(strings.TrimSpace(media))
}

func isJSON(r *http.Request) bool { return mediaType(r) == "application/json" }

// bodyOptions returns how the rows of a body are read: what its headers say, and the URL's parameters, which are the
// options that COPY … WITH has for a file.
func bodyOptions(r *http.Request) (opt tabular.Options, err error) {
	opt = tabular.Options{MaxRatio: maxRatio, MaxMemory: maxRowsPlain}
	if opt.Format, err = bodyFormat(r); err != nil {
		return opt, err
	}
	if r.URL.RawQuery == "" && opt.Format != tabular.CSV {
		return opt, nil
	}
	given := r.URL.Query()
	if opt.Format == tabular.CSV { // text/csv may say its charset, and whether it has a header
		_, said, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
		if said["charset"] != "" && !given.Has("encoding") {
			given.Set("encoding", said["charset"])
		}
		if header := said["header"]; (header == "absent" || header == "present") && !given.Has("header") {
			given.Set("header", strconv.FormatBool(header == "present"))
		}
	}
	for _, name := range tabular.DialectOptions() {
		for _, value := range given[name] {
			if err := opt.Dialect.Set(name, value); err != nil {
				return opt, diag.New(diag.Invalid, diag.Span{}, "%s=%s: %v", name, value, err)
			}
		}
	}
	return opt, nil
}

// bodyFormat returns the format that Content-Type names. Compression is told by the first bytes; an
// encoding that cannot be told so is refused.
func bodyFormat(r *http.Request) (tabular.Format, error) {
	if _, err := bodyCoding(r); err != nil {
		return 0, err
	}
	switch media := mediaType(r); media {
	case "application/json":
		return tabular.JSON, nil
	case "application/x-ndjson", "application/ndjson", "application/jsonl":
		return tabular.NDJSON, nil
	case "text/csv":
		return tabular.CSV, nil
	case "application/vnd.apache.arrow.stream", "application/vnd.apache.arrow.file":
		return tabular.Arrow, nil
	case "application/vnd.apache.parquet":
		return tabular.Parquet, nil
	default:
		return 0, diag.New(diag.Invalid, diag.Span{}, "rows cannot come as Content-Type %q", media).
			WithHint("use application/x-ndjson, application/json, text/csv, application/vnd.apache.arrow.stream or application/vnd.apache.parquet")
	}
}

type openLoadRequest struct {
	Key   string `json:"key"`
	Again bool   `json:"again"`
	// Peek records nothing. It looks under Key, and then under Former.
	Peek   bool     `json:"peek,omitempty"`
	Former []string `json:"former,omitempty"`
}

// openLoad begins or goes on with a load of a file.
func (s *server) openLoad(w http.ResponseWriter, r *http.Request) {
	var in openLoadRequest
	if !readJSON(w, r, &in) {
		return
	}
	if in.Peek {
		load, err := s.session(r).PeekLoad(r.Context(), r.PathValue("base"), in.Key, in.Former)
		answerJSON(w, load, err)
		return
	}
	load, err := s.session(r).OpenLoad(r.Context(), r.PathValue("base"), in.Key, in.Again)
	answerJSON(w, load, err)
}

// advanceLoad records how far a load has come.
func (s *server) advanceLoad(w http.ResponseWriter, r *http.Request) {
	var in catalog.LoadChange
	if !readJSON(w, r, &in) {
		return
	}
	in.Holds = queryOf(r).Get("holds") == "true"
	load, err := s.session(r).AdvanceLoad(r.Context(), r.PathValue("base"), &in)
	if err != nil {
		fail(w, err)
		return
	}
	load.Hashes, load.Trace = nil, nil // the client has them
	writeJSON(w, http.StatusOK, load)
}

// block takes one block of a load, as an encoded change, or several.
func (s *server) block(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	producer, err1 := strconv.ParseUint(q.Get("load"), 10, 64)
	version, err3 := strconv.ParseUint(q.Get("schema"), 10, 64)
	number, err2 := uint64(0), error(nil)
	if !q.Has("blocks") {
		number, err2 = strconv.ParseUint(q.Get("block"), 10, 64)
	}
	if err := errors.Join(err1, err2, err3); err != nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "a block names its load, its number and its schema: %v", err))
		return
	}
	effects, err := readEffects(r)
	if err == nil && effects.DryRun {
		err = diag.New(diag.Invalid, diag.Span{}, "a block of a load has no dry run").WithHint("write COPY … WITH (dry_run)")
	}
	replaces, badSwitch := switchParam(r, "replaces")
	if err = cmp.Or(err, badSwitch); err != nil {
		fail(w, err)
		return
	}
	if r.ContentLength > maxBlockBody {
		fail(w, rowsTooLarge(r, maxBlockBody))
		return
	}
	lookup := r.PathValue("lookup")
	var spare []byte
	if lookup == "" && q.Has("blocks") { // the rows of a look-up may outlive the request
		buffer := blockBodies.Get().(*[pooledBodyBytes]byte)
		defer blockBodies.Put(buffer)
		spare = buffer[:]
	}
	body, err := readBodyInto(spare, w, r, maxBlockBody)
	if err != nil {
		fail(w, err)
		return
	}
	block := intake.Block{Producer: producer, Number: number, Schema: version, Change: body, Silent: effects.Silent, Replaces: replaces}
	block.KeepOptOuts = q.Get(ast.OptionKeepOptOuts)
	if q.Has("horizon") && json.Unmarshal([]byte(q.Get("horizon")), &block.Horizon) != nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "the horizon of a block is a JSON array of integers"))
		return
	}
	if lookup != "" {
		res, err := s.session(r).LoadRows(r.Context(), r.PathValue("base"), lookup, block)
		answerJSON(w, res, err)
		return
	}
	if q.Has("blocks") {
		res, err := s.blocks(r, block)
		answerJSON(w, res, err)
		return
	}
	res, err := s.session(r).LoadBlocks(r.Context(), r.PathValue("base"), []intake.Block{block})
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, res[0])
}

// pooledBodyBytes is enough for the usual request of a COPY.
const pooledBodyBytes = 4 << 20

// blockBodies is memory for the bodies of loads, which are copied into the log before they are answered.
var blockBodies = sync.Pool{New: func() any { return new([pooledBodyBytes]byte) }}

// maxBlocks is how many blocks one request may hold.
const maxBlocks = 64

// blocks takes the blocks of a body: for each its number (u64, little endian), its length (u32) and its bytes.
func (s *server) blocks(r *http.Request, all intake.Block) ([]*intake.Result, error) {
	var list []intake.Block
	for rest := all.Change; len(rest) > 0; {
		const head = 12
		if len(rest) < head || uint64(binary.LittleEndian.Uint32(rest[8:])) > uint64(len(rest)-head) || len(list) == maxBlocks {
			return nil, diag.New(diag.Invalid, diag.Span{}, "the body is not that of at most %d whole blocks", maxBlocks)
		}
		b, n := all, int(binary.LittleEndian.Uint32(rest[8:]))
		b.Number, b.Change = binary.LittleEndian.Uint64(rest), rest[head:head+n:head+n]
		if len(list) > 0 && b.Number <= list[len(list)-1].Number {
			return nil, diag.New(diag.Invalid, diag.Span{}, "block %d comes behind block %d", b.Number, list[len(list)-1].Number)
		}
		list, rest = append(list, b), rest[head+n:]
	}
	return s.session(r).LoadBlocks(r.Context(), r.PathValue("base"), list)
}

// answerJSON writes what became of a request.
func answerJSON(w http.ResponseWriter, res any, err error) {
	if err != nil {
		fail(w, err)
		return
	}
	writeJSON(w, http.StatusOK, res)
}
