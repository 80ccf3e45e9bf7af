package httpd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"
)

// FuzzStranger holds that no bytes get past the login.
func FuzzStranger(f *testing.F) {
	handler, _ := lockedHandler(f, Config{Origins: []string{"https://app.example"}, Proxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	for _, header := range []string{
		"Authorization: Bearer mst_" + strings.Repeat("a", 43), "Authorization: " + basic("ann:secret"), "Origin: https://app.example",
		"X-Forwarded-For: [::1]:5, 127.0.0.2", "Accept: application/json;q=0.5\r\nAccept-Encoding: zstd;q=1",
	} {
		f.Add("GET /v1/statements HTTP/1.1\r\nHost: localhost\r\n" + header + "\r\n\r\n")
	}
	f.Fuzz(func(t *testing.T, raw string) {
		r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(raw)))
		if err != nil {
			return
		}
		gone, leave := context.WithTimeout(t.Context(), time.Millisecond) // before its answer's turn
		defer leave()
		r = r.WithContext(gone)
		r.RemoteAddr = "127.0.0.1:1"
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if w.Code == http.StatusInternalServerError || w.Code == http.StatusOK && w.Body.Len() > 0 && r.URL.Path != "/healthz" && r.URL.Path != "/readyz" {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}

// FuzzBodies sends bodies and parameters to the routes that decode them. It runs no statement, which could have the server
// write files or call webhooks.
func FuzzBodies(f *testing.F) {
	handler, admin := lockedHandler(f, Config{})
	send := func(request, query, coding, body string) *httptest.ResponseRecorder {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		method, path, _ := strings.Cut(request, " ")
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, method, "http://localhost"+path, strings.NewReader(body))
		r.URL.RawQuery, r.Header = query, http.Header{"Authorization": {admin}, "Content-Type": {jsonMedia}, "Content-Encoding": {coding}}
		handler.ServeHTTP(w, r)
		return w
	}
	send("POST /v1/query", "", "", `{"statement": "CREATE BASE shop WITH (spread = 1)"}`)
	seeds := [][3]string{
		{"POST /v1/check", "base=shop&param.b=x", `{"statement":"COUNT id IN $a","params":{"a":["x",1.5],"c":1e3}}`},
		{"POST /v1/complete", "base=shop", `{"text":"COUNT i","cursor":7}`},
		{"PATCH " + contactsPath + "/c", "", `{"a":{"b":1},"s":["x"]}`},
		{"POST " + contactsPath + "/d/merge", "", `{"from":"c"}`},
		{"POST " + contactsPath, "each=s&dates=dmy", `[{"id":"c","s":[{"x":1}]}]`},
		{"POST " + contactsPath, "load=1&schema=1&blocks", "\x01\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x04\x00"},
		{"POST /v1/bases/shop/schema/fit", "", `{"target":"contacts","fields":[{"name":"z","type":{"Kind":2,"Scale":0}}]}`},
		{"POST /v1/bases/shop/loads", "", `{"key":"k","again":true}`},
		{"POST /v1/bases/shop/loads/advance", "", `{"key":"1/k","producer":9,"hashes":[1],"in":1}`},
	}
	for i, s := range seeds {
		f.Add(uint8(i), s[1], "", s[2])
		f.Add(uint8(i), s[1], "gzip", packedAs("gzip", s[2]))
		f.Add(uint8(i), s[1], "zstd", packedAs("zstd", s[2]))
	}
	f.Fuzz(func(t *testing.T, which uint8, query, coding, body string) {
		if w := send(seeds[int(which)%len(seeds)][0], query, coding, body); w.Code == http.StatusInternalServerError || !json.Valid(w.Body.Bytes()) {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}

// FuzzIntegerQuoter holds that JSON stays JSON and gains only quotes, wherever it is cut into two writes.
func FuzzIntegerQuoter(f *testing.F) {
	f.Add([]byte(`12345678901234567890,"\\",false,"\"12345678901234567890",1234567890123456789e-3`), uint(7))
	f.Fuzz(func(t *testing.T, values []byte, cut uint) {
		text := []byte("[" + string(values) + "]")
		var out bytes.Buffer
		q := &integerQuoter{to: &out}
		q.Write(text[:cut%uint(len(text))])
		q.Write(text[cut%uint(len(text)):])
		if json.Valid(text) && !json.Valid(out.Bytes()) || strings.ReplaceAll(out.String(), `"`, "") != strings.ReplaceAll(string(text), `"`, "") {
			t.Error(out.String())
		}
	})
}
