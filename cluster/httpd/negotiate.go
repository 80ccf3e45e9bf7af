package httpd

import (
	"cmp"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

const (
	minCompressed = 1400 // bytes of an answer's first write; less fits into one packet anyway
	// maxEncoders bounds the memory of compression, about 2 MiB for an answer. Further answers are sent as they are.
	maxEncoders = 32
)

type encoder interface {
	io.WriteCloser
	Flush() error
	Reset(io.Writer)
}

var encoders = map[string]*sync.Pool{
	"gzip": {New: func() any {
		e, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
		return e
	}},
	"zstd": {New: func() any {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(256<<10)) // likewise
		return e
	}},
}

// negotiated gives answers the coding, and errors the media type, that the request accepts.
func negotiated(next http.Handler) http.Handler {
	slots := make(chan struct{}, maxEncoders)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := &negotiator{ResponseWriter: w, request: r, slots: slots}
		defer out.release()
		next.ServeHTTP(out, r)
		out.begin(0)
		if out.encoder != nil { // not after a panic: an answer that is cut off must not get a proper end
			_ = out.encoder.Close()
		}
	})
}

// negotiator holds the header back until the first write shows whether the answer is worth compressing.
type negotiator struct {
	http.ResponseWriter
	request *http.Request
	slots   chan struct{}

	outcome outcome
	status  int
	begun   bool
	coding  string
	encoder encoder
}

// Unwrap lets http.ResponseController set deadlines.
func (w *negotiator) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader keeps the status for the first write.
func (w *negotiator) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }

// Write sends a part of the body.
func (w *negotiator) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if w.begin(len(p)); w.encoder != nil {
		return w.encoder.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// FlushError sends what was written.
func (w *negotiator) FlushError() error {
	if w.begin(0); w.encoder != nil {
		if err := w.encoder.Flush(); err != nil {
			return err
		}
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// negotiatorOf returns nil for an answer that did not go through negotiated.
func negotiatorOf(w http.ResponseWriter) *negotiator {
	switch w := w.(type) {
	case *negotiator:
		return w
	case interface{ Unwrap() http.ResponseWriter }:
		return negotiatorOf(w.Unwrap())
	}
	return nil
}

// requestOf returns the request that an answer belongs to, nil if it did not go through negotiated.
func requestOf(w http.ResponseWriter) *http.Request {
	if n := negotiatorOf(w); n != nil {
		return n.request
	}
	return nil
}

// asksForProblems says whether a request names the media type of RFC 9457. Other clients may rely on the plain form.
func asksForProblems(r *http.Request) bool {
	if r == nil {
		return false
	}
	accept := r.Header["Accept"]
	return strings.Contains(strings.Join(accept, ","), problemMedia) && quality(accept, problemMedia) >= quality(accept, jsonMedia)
}

func (w *negotiator) begin(size int) {
	if w.begun {
		return
	}
	w.begun = true
	h := w.Header()
	if size >= minCompressed && h.Get("Content-Encoding") == "" && h.Get(unbufferedHeader) == "" {
		h.Add("Vary", "Accept-Encoding")
		w.compress(chooseCoding(w.request.Header["Accept-Encoding"], h.Get("Content-Type")))
	}
	w.ResponseWriter.WriteHeader(cmp.Or(w.status, http.StatusOK))
}

func (w *negotiator) compress(coding string) {
	if coding == "" {
		return
	}
	select {
	case w.slots <- struct{}{}:
		w.coding, w.encoder = coding, encoders[coding].Get().(encoder)
		w.encoder.Reset(w.ResponseWriter)
		w.Header().Set("Content-Encoding", coding)
		w.Header().Del("Content-Length")
	default:
	}
}

func (w *negotiator) release() {
	if w.encoder != nil {
		w.encoder.Reset(io.Discard)
		encoders[w.coding].Put(w.encoder)
		<-w.slots
	}
}

// chooseCoding returns the coding of an answer, or none. Parquet is compressed already. Arrow is chosen for its speed, which
// gzip would take away, and most libraries ask for gzip without being told to.
func chooseCoding(accept []string, media string) string {
	ofZstd, ofGzip, plain := quality(accept, "zstd"), quality(accept, "gzip"), quality(accept, "identity")
	if strings.Contains(media, "arrow") {
		ofGzip = 0
	}
	switch best := max(ofZstd, ofGzip); {
	case best <= 0, best < plain, strings.Contains(media, "parquet"):
		return ""
	case ofZstd == best:
		return "zstd"
	}
	return "gzip"
}

// quality returns the weight that a header like Accept gives to a name, 0 if it does not have the name.
func quality(header []string, name string) float64 {
	for part := range strings.SplitSeq(strings.Join(header, ","), ",") {
		value, params, _ := strings.Cut(part, ";")
		if !strings.EqualFold(strings.TrimSpace(value), name) {
			continue
		}
		_, weight, weighted := strings.Cut(strings.ToLower(params), "q=")
		if !weighted {
			return 1
		}
		if q, err := strconv.ParseFloat(strings.TrimSpace(weight), 64); err == nil && q > 0 {
			return q
		}
	}
	return 0
}
