package trigger

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/pattern"
)

// shortestPersonalValue keeps a short id or field from being cut out of the words of an answer.
const shortestPersonalValue = 4

var mailAddress = pattern.Lazy(`[\pL\pN._%+-]+@[\pL\pN.-]*[\pL\pN]`)

// explainedError is a failure with the reason that the receiver's answer gives. Its text lacks that, since it goes into logs.
type explainedError struct {
	error
	reason string
}

func (e explainedError) Unwrap() error { return e.error }

func explanationOf(failure error) explainedError {
	explained, _ := errors.AsType[explainedError](failure)
	return explained
}

// explainedText is errorText with the receiver's reason.
func explainedText(failure error) string {
	if reason := explanationOf(failure).reason; reason != "" {
		return errorText(fmt.Errorf("%w: %s", failure, reason))
	}
	return errorText(failure)
}

// explain adds the reason to a failure that has an answer. The reason is stored with all transitions of the request, and an erasure
// removes only one of them. So it must have no values of contacts.
func (m *message) explain(failure error, t *catalog.Trigger) error {
	answer, ok := errors.AsType[*webhook.StatusError](failure)
	if !ok || answer.Body == "" {
		return failure
	}
	reason := webhook.Redact(sentencesOf(answer.Body), t.URL, t.Headers)
	reason = mailAddress().ReplaceAllString(reason, "…")
	for _, tr := range m.transitions {
		var sent any
		dec := json.NewDecoder(bytes.NewReader(tr.Fields))
		dec.UseNumber()
		_ = dec.Decode(&sent) // a trigger may have none
		eachText([]any{tr.Contact, tr.Address, sent}, "", func(_, value string) {
			if len(value) >= shortestPersonalValue {
				reason = strings.ReplaceAll(reason, value, "…")
			}
		})
	}
	words := strings.FieldsFunc(reason, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return explainedError{failure, errorText(errors.New(strings.Join(words, " ")))}
}

// sentenceKeys are the members in which APIs say what is wrong, the most general first.
var sentenceKeys = []string{"title", "error", "errors", "message", "reason", "detail", "error_description"}

// sentencesOf returns what an answer in JSON says for people, or else all of the answer.
func sentencesOf(body string) string {
	var answer any
	if json.Unmarshal([]byte(body), &answer) != nil {
		return body
	}
	byKey := make([][]string, len(sentenceKeys))
	eachText(answer, "", func(key, value string) {
		if i := slices.Index(sentenceKeys, strings.ToLower(key)); i >= 0 {
			byKey[i] = append(byKey[i], value)
		}
	})
	return cmp.Or(strings.Join(slices.Concat(byKey...), "; "), body)
}

// eachText visits the strings and the json.Numbers of a decoded value, each with the key that it stands under.
func eachText(v any, key string, visit func(key, value string)) {
	switch v := v.(type) {
	case string:
		visit(key, v)
	case json.Number:
		visit(key, v.String())
	case []any:
		for _, element := range v {
			eachText(element, key, visit)
		}
	case map[string]any:
		for _, member := range slices.Sorted(maps.Keys(v)) {
			eachText(v[member], member, visit)
		}
	}
}
