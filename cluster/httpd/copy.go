package httpd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of COPY with an uploaded file.
const (
	maxCopyFile   = 1 << 30  // as it is sent
	maxCopyPlain  = 16 << 30 // after decompression
	maxCopyFiles  = 2 << 30  // on disk at the same time
	maxCopies     = 2        // that run at once; each may hold 96 MiB of blocks
	progressEvery = 100 * time.Millisecond
)

func init() {
	parameters["statement"] = "COPY … FROM, with the name of the file that is the body."
	parameters["sample"] = "true: answer the file's columns and first rows, and run nothing."
	parameters["rejections"] = "all: the answer has lines with all rejected rows."
	parameters["sum"] = "A property of events, which a dry run adds up over the rows that fit."
	parameters["sum_per"] = "With sum, another property: of a contact's rows that share its value, only one counts."
	register(route{pattern: "POST /v1/bases/{base}/copy", name: "copyFile", summary: "Run COPY … FROM with the body as its file", handle: (*server).copyFile,
		params: []string{"statement", "sample", "rejections", "sum", "sum_per", paramPrefix}, body: content{"application/octet-stream": nil}, answer: content{"application/x-ndjson": copyLine{}}})
}

// copyLine is a line of the answer. The last one has a result, and an error if one ended the COPY.
type copyLine struct {
	Progress   *protocol.CopyProgress `json:"progress,omitempty"`
	Rejections []protocol.Rejection   `json:"rejections,omitempty"`
	Result     *protocol.Copied       `json:"result,omitempty"`
	Error      *Problem               `json:"error,omitempty"`
}

// copyFile is for clients that cannot run COPY themselves, such as the console. It runs the loader of the command line, whose requests
// pass through the routes as the caller's own. So the result, the roles and the audit log are those of any other COPY.
func (s *server) copyFile(w http.ResponseWriter, r *http.Request) {
	cfg := load.Config{Base: r.PathValue("base"), Text: r.URL.Query().Get("statement")}
	cfg.Params = map[string]schema.Value{}
	if err := cmp.Or(checkCopyParameters(r), urlParams(r.URL.Query(), cfg.Params)); err != nil {
		fail(w, err)
		return
	}
	err := s.session(r).AdmitCopy(r.Context(), cfg.Base, cfg.Text, func(stmt *ast.CopyFrom, memory reserve.Account) (err error) {
		cfg.Stmt, cfg.Params, err = load.WithFileNames(stmt, cfg.Params)
		if known, ok := errors.AsType[*diag.Error](err); ok {
			return known.In(cfg.Text)
		}
		if err := cmp.Or(err, load.CheckUpload(cfg.Stmt, cfg.Text)); err != nil {
			return err
		}
		if cfg.Client, err = s.selfClient(r); err != nil {
			return err
		}
		return s.withFile(w, r, func(file *load.Upload) { s.runCopy(w, r, file, cfg, memory) })
	})
	if err != nil {
		s.requestLog.rows(r, nil, err)
		fail(w, err)
	}
}

// checkCopyParameters refuses values that would be ignored: with sample=1 the file would be loaded.
func checkCopyParameters(r *http.Request) error {
	for name, only := range map[string]string{"sample": "true", "rejections": "all"} {
		if query := r.URL.Query(); query.Has(name) && query.Get(name) != only {
			return diag.New(diag.Invalid, diag.Span{}, "%s cannot be %q; no row is in", name, query.Get(name)).WithHint("write %s=%s, or leave it out", name, only)
		}
	}
	return nil
}

// withFile keeps the body on disk while use runs.
func (s *server) withFile(w http.ResponseWriter, r *http.Request, use func(*load.Upload)) error {
	size, body := r.ContentLength, uploadOf(w, r)
	if _, err := bodyCoding(r); err != nil {
		return err
	}
	switch {
	case size > maxCopyFile:
		return diag.New(diag.Limit, diag.Span{}, "the file has %d bytes, more than the %d MiB that can be uploaded; no row is in", size, maxCopyFile>>20).
			WithHint("compress it with gzip, or run COPY in muster shell, which takes files of any size")
	case size < 0:
		size = maxCopyFile
	}
	if !body.enter(&s.copyFiles, max(size, leastWeight)) {
		return s.copyFiles.full()
	}
	defer body.leave()
	file, err := load.Receive(limitedRows{http.MaxBytesReader(w, body, maxCopyFile)})
	if err != nil {
		return unreceived(err)
	}
	defer file.Close()
	use(file)
	return nil
}

func unreceived(err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known
	}
	if ofDisk, ok := errors.AsType[*fs.PathError](err); ok {
		return diag.New(diag.Unavailable, diag.Span{}, "the server cannot keep the file in its temporary folder: %v; no row is in", ofDisk.Err).
			WithHint("give the server a folder with room in TMPDIR, or run COPY in muster shell")
	}
	return diag.New(diag.Invalid, diag.Span{}, "the file did not arrive whole: %v; no row is in", err).WithHint("send it again")
}

func (s *server) runCopy(w http.ResponseWriter, r *http.Request, file *load.Upload, cfg load.Config, memory reserve.Account) {
	// The loader's requests must not inherit what this request's context holds, such as its consistency.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer context.AfterFunc(r.Context(), cancel)()
	select {
	case s.copies <- struct{}{}:
		defer func() { <-s.copies }()
	case <-ctx.Done():
		return
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set(unbufferedHeader, "no")
	lines := &copyAnswer{w: w, stall: s.cfg.Stall, cancel: cancel}
	cfg.Progress = lines
	lines.Update(0, 0, 0)
	limits := tabular.Options{MaxBytes: maxCopyPlain, MaxRatio: maxRatio, MaxMemory: maxRowsPlain, Account: memory}
	if r.URL.Query().Get("rejections") == "all" {
		file.OnRejected = lines.reject
	}
	file.Summed = load.Summed{Property: r.URL.Query().Get("sum"), Per: r.URL.Query().Get("sum_per")}
	var result protocol.Copied
	var err error
	if r.URL.Query().Get("sample") == "true" {
		result, err = file.Sample(cfg, limits)
	} else {
		result, err = file.Copy(ctx, cfg, limits)
	}
	last := copyLine{Result: &result}
	if err != nil {
		last.Error = new(copyProblem(err))
		last.Error.Question = plain.Question(last.Error.Question)
		outcomeOf(w).failure = last.Error.failure()
	}
	for i := range result.Choices {
		if c := &result.Choices[i]; c.About == "" && last.Error != nil {
			c.About = last.Error.Message
		}
	}
	lines.write(last)
}

// copyProblem is ProblemOf, also for what the routes have answered the loader.
func copyProblem(err error) Problem {
	if said, ok := errors.AsType[*client.ServerError](err); ok {
		return Problem{
			Code: diag.Code(said.Code), Reason: diag.Reason(said.Reason), Message: said.Message, Hint: said.Hint, Rendered: said.Rendered, Question: said.Question,
			Plain: plain.Of(said.Message, said.Hint, ""),
		}
	}
	if errors.Is(err, context.Canceled) {
		err = diag.New(diag.Canceled, diag.Span{}, "the COPY was cancelled")
	}
	return ProblemOf(err)
}

// copyAnswer writes the lines of the answer. It cancels the COPY of a client that does not read them.
type copyAnswer struct {
	w      http.ResponseWriter
	stall  time.Duration
	cancel context.CancelFunc

	mu   sync.Mutex
	told time.Time
}

// Update is part of load.Progress.
func (a *copyAnswer) Update(rows, done, total int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.told) >= progressEvery {
		a.told = time.Now()
		a.write(copyLine{Progress: &protocol.CopyProgress{Rows: rows, Done: done, Total: total}})
	}
}

func (a *copyAnswer) reject(rows []protocol.Rejection) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.write(copyLine{Rejections: rows})
}

// Done is part of load.Progress.
func (*copyAnswer) Done() {}

func (a *copyAnswer) write(line copyLine) {
	control := http.NewResponseController(a.w)
	_ = control.SetWriteDeadline(time.Now().Add(a.stall)) // without deadlines there are no connections that stall
	if errors.Join(json.NewEncoder(a.w).Encode(line), control.Flush()) != nil {
		a.cancel()
	}
	_ = control.SetWriteDeadline(time.Time{})
}
