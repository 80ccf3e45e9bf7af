package muster

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// beforeFirstWord matches blanks, parentheses and comments, which do not nest.
const beforeFirstWord = `(?:[\s(]|--[^\n]*\n|/\*[^*]*\*+(?:[^*/][^*]*\*+)*/)*`

// The first word of a statement says whether it only reads. Any other statement is sent again only if it is known to have changed nothing.
var (
	reads    = regexp.MustCompile(`(?i)^` + beforeFirstWord + `(COUNT|SELECT|OVERLAP|FUNNEL|AFFINITY|SHOW|DESCRIBE|EXPLAIN|REPORT)\b`)
	takesKey = regexp.MustCompile(`(?i)^\s*(TRACK|(UPSERT|DELETE|MERGE)\s+(CONTACT|OBJECT))\b`)
)

var (
	beginsWithWith = regexp.MustCompile(`(?i)^` + beforeFirstWord + `WITH\b`)
	// tokens matches a comment, or in the group a text, a quoted name, a word or another character.
	tokens = regexp.MustCompile(`(?s)--[^\n]*|/\*.*?(?:\*/|$)|('[^']*'|"[^"]*"|\w+|\S)`)
)

const keyRefused = "this statement cannot have an idempotency key"

// maxExactDigits are those of an INT or DECIMAL. The server reads a number with an exponent as a FLOAT.
const maxExactDigits = 18

// Decimal is a number that keeps its digits, such as Decimal("19.99").
type Decimal = json.Number

// Named has the values for $name. It is then the only parameter of a query.
type Named map[string]any

// Column is a column of a result.
type Column struct {
	Name string
	Type string // such as DECIMAL(2)
}

// Result is a whole answer. A statement without rows has only a Message.
type Result struct {
	Columns []Column
	// Rows have nil, bool, int64, float64, Decimal, string, []string for a SET, and time.Time for a TIMESTAMP.
	// A DATE is a string, such as 2026-04-01.
	Rows     []map[string]any
	Message  string
	Warnings []string
	Secret   string // a new token, key or signing secret, which is shown only once
}

// QuoteName returns a name as a statement writes it, whatever characters it has. Names cannot be parameters.
func QuoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// Query runs one statement, with values for $1, $2 or one [Named]. What the server refuses or does not answer whole is an *[Error].
func (c *Client) Query(ctx context.Context, statement string, params ...any) (*Result, error) {
	return c.query(ctx, c.options.Base, statement, params)
}

func (c *Client) query(ctx context.Context, base, statement string, params []any) (*Result, error) {
	body, err := json.Marshal(map[string]any{"statement": statement, "params": encodeParams(params)})
	if err != nil {
		return nil, fmt.Errorf("a parameter cannot be sent: %w", err)
	}
	r := &transport.Request{
		Method: http.MethodPost, Path: "/v1/query?" + url.Values{"base": {base}, "format": {"json"}}.Encode(),
		Body: body, ContentType: "application/json", Silence: c.options.Timeout, IsStatement: true,
	}
	does := writing
	if onlyReads(statement) {
		does, r.Repeatable = onlyReading, true
		r.Spreads = !c.options.PreferFirst && !c.session.followsWrite()
	} else if takesKey.MatchString(statement) {
		r.Key, r.Repeatable = rand.Text(), true
	}
	whole, err := c.call(ctx, r, does)
	// The first words only suggest that a statement takes a key. The server knows, and refuses one before it changes anything.
	if said, ok := errors.AsType[*Error](err); ok && r.Key != "" && strings.HasPrefix(said.Message, keyRefused) {
		r.Key, r.Repeatable, r.Uncertain = "", false, nil
		whole, err = c.call(ctx, r, does)
	}
	if err != nil {
		return nil, err
	}
	return resultOf(whole)
}

func onlyReads(statement string) bool {
	if first := beginsWithWith.FindString(statement); first != "" {
		return endsInQuery(statement[len(first):])
	}
	return reads.MatchString(statement)
}

// endsInQuery says whether a query follows the definitions of a WITH, and none of them writes.
func endsInQuery(afterWith string) bool {
	depth, before := 0, ""
	for _, match := range tokens.FindAllStringSubmatch(afterWith, -1) {
		token := strings.ToUpper(match[1])
		switch {
		case token == "":
			continue
		case (before == "(" || before == ")") && (token == "INSERT" || token == "UPDATE" || token == "DELETE"):
			return false
		case depth == 0 && before == ")" && token != "," && token != "AS": // AS follows the names of columns
			return token == "SELECT" || token == "COUNT" || token == "("
		case token == "(":
			depth++
		case token == ")":
			depth--
		}
		before = token
	}
	return false
}

func encodeParams(params []any) map[string]any {
	byName := map[string]any{}
	for i, value := range params {
		named, ok := value.(Named)
		if !ok {
			named = Named{strconv.Itoa(i + 1): value}
		}
		for name, value := range named {
			byName[name] = encodeParam(value)
		}
	}
	return byName
}

func encodeParam(value any) any {
	if isNilList(value) { // as null it would make NOT IN true for nobody
		return []any{}
	}
	if f, ok := value.(float64); ok && len(strings.NewReplacer("-", "", ".", "").Replace(strconv.FormatFloat(f, 'f', -1, 64))) > maxExactDigits {
		return Decimal(strconv.FormatFloat(f, 'e', -1, 64))
	}
	return value
}

// isNilList says whether a value is a nil slice that would be an array if it were empty.
func isNilList(value any) bool {
	switch value.(type) {
	case json.Marshaler, encoding.TextMarshaler:
		return false
	}
	v := reflect.Indirect(reflect.ValueOf(value))
	return v.Kind() == reflect.Slice && v.IsNil() && v.Type().Elem().Kind() != reflect.Uint8
}

func resultOf(whole *answer) (*Result, error) {
	if whole.Message != nil {
		return &Result{Message: *whole.Message, Secret: whole.Secret, Warnings: messagesOf(whole.Warnings)}, nil
	}
	var rows [][]any
	if err := decodeExactly(whole.Rows, &rows); err != nil || whole.Stats == nil {
		return nil, &Error{Code: codeBadAnswer, Message: "the answer is not that of a statement", Status: http.StatusOK}
	}
	result := &Result{Columns: whole.Columns, Rows: make([]map[string]any, len(rows))}
	for i, cells := range rows {
		result.Rows[i] = make(map[string]any, len(cells))
		for j, column := range whole.Columns[:min(len(cells), len(whole.Columns))] {
			result.Rows[i][column.Name] = decodeCell(cells[j], column.Type)
		}
	}
	result.Warnings = messagesOf(whole.Stats.Warnings)
	return result, nil
}

func messagesOf(warnings []warning) (messages []string) {
	for _, w := range warnings {
		messages = append(messages, w.Message)
	}
	return messages
}

func decodeExactly(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(into)
}

// decodeCell gives a cell the type of its column. Without one, as in the fields of a watch, a number that is no integer stays a Decimal.
func decodeCell(cell any, columnType string) any {
	switch cell := cell.(type) {
	case json.Number:
		if columnType == "FLOAT" {
			f, _ := cell.Float64() // it was one on the server
			return f
		}
		if i, err := cell.Int64(); err == nil && !strings.HasPrefix(columnType, "DECIMAL") {
			return i
		}
	case string:
		if columnType != "TIMESTAMP" {
			break
		}
		if t, err := time.Parse(time.RFC3339, cell); err == nil { // a year beyond 9999 stays a text
			return t
		}
	case []any:
		set := make([]string, len(cell))
		for i, member := range cell {
			set[i] = fmt.Sprint(member)
		}
		return set
	}
	return cell
}
