package httpd

import (
	"net/http"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
)

func init() {
	register(route{
		pattern: "POST /v1/bases/{base}/loads/compare", name: "compareRows", summary: "For COPY: compare rows with those that are stored",
		handle: (*server).compareRows, bulk: true, body: content{protocol.ComparisonMedia: nil}, answer: content{protocol.ComparisonMedia: nil},
	})
}

func (s *server) compareRows(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(w, r, maxBlockBody)
	if err != nil {
		fail(w, err)
		return
	}
	question, err := diff.DecodeQuestion(body)
	if err != nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "the body is not that of a comparison: %v", err))
		return
	}
	answer, err := s.session(r).CompareRows(r.Context(), r.PathValue("base"), *question)
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Content-Type", protocol.ComparisonMedia)
	_ = answer.Encode(w) // only a client that has gone makes it fail
}
