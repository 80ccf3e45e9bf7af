package flightd

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/query/diag"
)

// Flight SQL has no place for warnings, and its answer to an update or an ingest is only a count. So every call has its warnings
// as trailers. An answer of rows also has them in the metadata of its schema, and a message as further rows.
const (
	warningTrailer = "muster-warning"
	warningsKey    = "muster.warnings"
	// warningPrefix begins the rows of warnings below a message.
	warningPrefix = "warning: "

	maxWarnings = 100
	// maxWarningTrailers bounds the bytes of these trailers. Clients of gRPC fail a call that has more than 8 KiB of them.
	maxWarningTrailers = 4 << 10
	// trailerOverhead is what HTTP/2 counts for a trailer beside its value.
	trailerOverhead = len(warningTrailer) + 32
)

// warn keeps a text for the caller, once however many rows of parameters give it.
func (c *call) warn(text string) {
	if len(c.warnings) < maxWarnings && !slices.Contains(c.warnings, text) {
		c.warnings = append(c.warnings, text)
	}
}

func (c *call) warnOf(found []diag.Warning) {
	for _, w := range found {
		text := w.Msg
		if w.Hint != "" {
			text += "; " + w.Hint
		}
		c.warn(text)
	}
}

// Warn is part of api.Warner.
func (s *sink) Warn(found []diag.Warning) { s.call.warnOf(found) }

// withWarnings returns a message with a line for each warning of the call.
func (c *call) withWarnings(message string) string {
	return strings.Join(append([]string{message}, c.warnings...), "\n"+warningPrefix)
}

// messageRows splits what withWarnings has joined.
func messageRows(text string) [][]any {
	lines := strings.Split(text, "\n"+warningPrefix)
	rows := [][]any{{lines[0]}}
	for _, warning := range lines[1:] {
		rows = append(rows, []any{warningPrefix + warning})
	}
	return rows
}

// schemaWithWarnings adds the warnings that are known before the first row, as an array of JSON.
func (c *call) schemaWithWarnings(columns *arrow.Schema) *arrow.Schema {
	if len(c.warnings) == 0 {
		return columns
	}
	list, _ := json.Marshal(c.warnings) // texts always have a form in JSON
	had := columns.Metadata()
	all := arrow.NewMetadata(append(slices.Clone(had.Keys()), warningsKey), append(slices.Clone(had.Values()), string(list)))
	return arrow.NewSchema(columns.Fields(), &all)
}

// warningTrailers returns as many warnings as fit, and the number of the others.
func warningTrailers(warnings []string) metadata.MD {
	trailers, bytes := metadata.MD{}, 0
	for i, text := range warnings {
		value := escapeTrailer(text)
		bytes += len(value) + trailerOverhead
		if bytes > maxWarningTrailers {
			trailers.Append(warningTrailer, fmt.Sprintf("and %d more", len(warnings)-i))
			break
		}
		trailers.Append(warningTrailer, value)
	}
	return trailers
}

// escapeTrailer writes %XX for the bytes that a trailer cannot have.
func escapeTrailer(text string) string {
	var out strings.Builder
	for _, b := range []byte(text) {
		if b < ' ' || b > '~' || b == '%' {
			fmt.Fprintf(&out, "%%%02X", b)
		} else {
			out.WriteByte(b)
		}
	}
	return out.String()
}
