package httpd

import (
	"encoding/json"
	"net/http"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
)

func init() {
	register(route{
		pattern: "POST /v1/bases/{base}/loads/suppressed", name: "findSuppressed", summary: "For COPY: find the suppressed rows of a block",
		handle: (*server).findSuppressed, bulk: true, body: protocol.SuppressionQuestion{}, answer: protocol.SuppressionAnswer{},
	})
}

func (s *server) findSuppressed(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(w, r, maxBlockBody)
	if err != nil {
		fail(w, err)
		return
	}
	var question protocol.SuppressionQuestion
	if err := json.Unmarshal(body, &question); err != nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "the body cannot be read: %v", err))
		return
	}
	answer, err := s.session(r).FindSuppressed(r.Context(), r.PathValue("base"), question)
	answerJSON(w, answer, err)
}
