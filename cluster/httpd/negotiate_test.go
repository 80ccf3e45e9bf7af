package httpd

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func packedAs(coding, text string) string {
	var out bytes.Buffer
	e := encoders[coding].New().(encoder)
	e.Reset(&out)
	io.WriteString(e, text)
	e.Close()
	return out.String()
}

func TestCompressionBothWays(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for coding := range encoders {
		d.says("PATCH "+contactsPath+"/c", packedAs(coding, `{"t":"`+strings.Repeat("ab", 100_000)+`"}`), 200, "", "Content-Encoding", coding)
		d.says("POST /v1/query?base=shop", packedAs(coding, "COUNT"), 200, "[[1]]", "Content-Encoding", coding, "Accept-Encoding", coding)
		d.says("POST /v1/query?base=shop", packedAs(coding, "COUNT")[:12], 400, "cannot be read", "Content-Encoding", coding)
		d.says("POST /v1/query?base=shop", packedAs(coding, strings.Repeat(" ", maxStatementBody+1)), 413, "the body is longer", "Content-Encoding", coding)
	}
	for _, tc := range [][3]string{
		{"csv", "gzip", "gzip"}, {"csv", "gzip, br, ZSTD", "zstd"}, {"csv", "zstd;q=0.5, gzip", "gzip"}, {"csv", "gzip;q=0", ""},
		{"csv", "gzip;q=0.1, identity", ""}, {"arrow", "gzip", ""}, {"arrow", "zstd", "zstd"}, {"parquet", "zstd", ""},
	} {
		r := d.says("POST /v1/query?base=shop&format="+tc[0], "SELECT t FROM contacts", 200, "", "Accept-Encoding", tc[1])
		if got := r.head.Get("Content-Encoding"); got != tc[2] {
			t.Errorf("%q: %q", tc, got)
		} else if got != "" {
			plain, err := new(upload).decompress(got, []byte(r.body), 1<<20)
			if err != nil || string(plain) != d.ask("shop", "SELECT t FROM contacts", tc[0]).body {
				t.Errorf("%q: another answer, %v", tc, err)
			}
		}
	}
}

// TestCutOffAnswerHasNoEnd holds that compression does not make half an answer look whole, and that its encoder is freed.
func TestCutOffAnswerHasNoEnd(t *testing.T) {
	t.Parallel()
	handler := negotiated(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Write(make([]byte, 1<<17))
		panic(http.ErrAbortHandler)
	}))
	for range maxEncoders + 1 {
		w := httptest.NewRecorder()
		func() {
			defer func() { recover() }()
			handler.ServeHTTP(w, &http.Request{Header: http.Header{"Accept-Encoding": {"gzip"}}})
		}()
		if _, err := new(upload).decompress("gzip", w.Body.Bytes(), 1<<20); err == nil || w.Header().Get("Content-Encoding") != "gzip" {
			t.Fatal(err, w.Header())
		}
	}
}

func TestLongStatementsShareMemory(t *testing.T) {
	handler, admin := lockedHandler(t, Config{BulkBytes: 1 << 20})
	ask := func(body io.Reader) int {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "http://localhost/v1/query", body)
		r.Header.Set("Authorization", admin)
		handler.ServeHTTP(w, r)
		return w.Code
	}
	long := "SHOW BASES" + strings.Repeat(" ", 600<<10)
	slow, send := io.Pipe()
	done := make(chan int)
	go func() { done <- ask(slow) }()
	io.WriteString(send, long)
	second, short := ask(strings.NewReader(long)), ask(strings.NewReader("SHOW BASES"))
	send.Close()
	if got := [...]int{second, short, <-done, ask(strings.NewReader(long))}; got != [...]int{503, 200, 200, 200} {
		t.Error(got)
	}
}
