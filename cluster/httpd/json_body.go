package httpd

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/musterdb/muster/query/diag"
)

// readJSON reads a short body into a struct. If it cannot, it answers the request and returns false.
func readJSON(w http.ResponseWriter, r *http.Request, into any) bool {
	body, err := readBody(w, r, maxLoadBody)
	if err == nil {
		err = decodeBody(body, into, fieldsHint)
	}
	if err != nil {
		fail(w, err)
	}
	return err == nil
}

const fieldsHint = "GET /v1/openapi.json has the fields of each request"

// decodeBody is decodeStrictly with an error for the user.
func decodeBody(body []byte, into any, hint string) error {
	if err := decodeStrictly(body, into); err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "the body cannot be read: %s", strings.TrimPrefix(err.Error(), "json: ")).WithHint("%s", hint)
	}
	return nil
}

// decodeStrictly decodes one JSON document, and refuses unknown fields. A request without its misspelt option would do something else
// than was asked, such as write a backup that is not encrypted.
func decodeStrictly(body []byte, into any) error {
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.DisallowUnknownFields()
	switch err := dec.Decode(into); {
	case errors.Is(err, io.EOF):
		return errors.New("it is empty")
	case err != nil:
		return err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("there is text after its end")
	}
	return nil
}
