package httpd

import (
	"bytes"
	"io"
	"net/http"

	"github.com/musterdb/muster/query/diag"
)

// maxSafeInteger is 2⁵³ − 1. JavaScript rounds larger numbers.
const maxSafeInteger = "9007199254740991"

// wantsQuotedIntegers reads the parameter int64.
func wantsQuotedIntegers(r *http.Request) (bool, error) {
	form := r.URL.Query().Get("int64")
	if form != "" && form != "string" && form != "number" {
		return false, diag.New(diag.Invalid, diag.Span{}, "int64 cannot be %q", form).WithHint("use string or number")
	}
	return form == "string", nil
}

// integerQuoter passes arrays and objects of JSON on, with quotes around the integers beyond maxSafeInteger.
type integerQuoter struct {
	to              io.Writer
	inText, escaped bool
	number, out     []byte // a number may begin in one write and end in the next
}

// Write takes the next bytes.
func (q *integerQuoter) Write(p []byte) (int, error) {
	q.out = q.out[:0]
	for _, c := range p {
		switch {
		case q.inText:
			q.inText, q.escaped = q.escaped || c != '"', !q.escaped && c == '\\'
		case '0' <= c && c <= '9', c == '-', c == '+', c == '.', c == 'e', c == 'E':
			q.number = append(q.number, c)
			continue
		default:
			q.endNumber()
			q.inText = c == '"'
		}
		q.out = append(q.out, c)
	}
	_, err := q.to.Write(q.out)
	return len(p), err
}

func (q *integerQuoter) endNumber() {
	digits := bytes.TrimPrefix(q.number, []byte("-"))
	large := len(digits) > len(maxSafeInteger) || len(digits) == len(maxSafeInteger) && string(digits) > maxSafeInteger
	if large && !bytes.ContainsAny(digits, ".eE") {
		q.out = append(append(append(q.out, '"'), q.number...), '"')
	} else {
		q.out = append(q.out, q.number...)
	}
	q.number = q.number[:0]
}
