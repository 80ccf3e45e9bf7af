package httpd

import (
	"net/http"

	"github.com/musterdb/muster/cluster/protocol"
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
	if err := decodeBody(body, &question, fieldsHint); err != nil {
		fail(w, err)
		return
	}
	answer, err := s.session(r).FindSuppressed(r.Context(), r.PathValue("base"), question)
	answerJSON(w, answer, err)
}
