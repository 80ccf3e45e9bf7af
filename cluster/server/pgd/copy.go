package pgd

import (
	"cmp"
	"strings"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// copyStatement is a COPY FROM STDIN or TO STDOUT.
type copyStatement struct {
	in    bool
	query string // of COPY TO

	base    *ast.Ident // before the schema of the table; may be nil
	table   string
	columns []string // nil if it names none

	format                   string // text, csv or binary
	header                   bool
	delimiter, quote, escape byte
	null                     string

	loading  intake.Copy // what COPY FROM does about stored rows
	effects  write.Effects
	exactIDs bool // ids are matched only as they are written
}

// loadingOptions are the options of Muster's own COPY that COPY FROM STDIN takes too.
var loadingOptions = []string{
	ast.OptionRows, ast.OptionKey, ast.OptionReplaceByID, ast.OptionReplaceSince, ast.OptionReplaceBefore, ast.OptionAllowEmpty, ast.OptionAllowRemoval,
	ast.OptionOnlyNew, ast.OptionOnlyEmpty, ast.OptionOnlyExisting, ast.OptionDryRun, ast.OptionReuseIDs, ast.OptionAccept, ast.OptionTime,
}

// The binary form begins with a signature, flags and the length of an extension, and ends with a row of −1 columns.
const (
	binarySignature = "PGCOPY\n\xff\r\n\x00"
	binaryHeader    = binarySignature + "\x00\x00\x00\x00\x00\x00\x00\x00"
	binaryTrailer   = "\xff\xff"
)

// maxCopyColumns has room for all attributes of a base.
const maxCopyColumns = 2 * schema.MaxAttributes

func (st *copyStatement) formatCode() byte {
	if st.format == "binary" {
		return 1
	}
	return 0
}

// readCopy returns nil for a COPY that names a file, which is a statement of Muster.
func readCopy(text string) (*copyStatement, error) {
	s := pglex.New(text)
	s.Next()
	st := &copyStatement{}
	namespace := ast.PublicSchema
	if s.Token.Is("(") {
		st.query = readBracketed(&s, text)
	} else {
		st.base, namespace, st.table = readTable(&s)
	}
	if st.table != "" && s.Take("(") {
		for more := true; more && s.Token.IsName() && len(st.columns) < maxCopyColumns; more = s.Take(",") {
			st.columns = append(st.columns, readName(&s))
		}
		if !s.Take(")") {
			return nil, nil
		}
	}
	switch st.in = st.table != "" && s.Take("from", "stdin"); {
	case st.in && namespace != ast.PublicSchema:
		return nil, invalid("COPY FROM writes to a table of the schema public, not of %.64s", namespace)
	case !st.in && !s.Take("to", "stdout"):
		return nil, nil
	case !st.in && st.table != "":
		st.query = st.selectFrom(namespace)
	}
	options, err := readCopyOptions(&s, text)
	if err != nil {
		return nil, err
	}
	if st.in && s.Token.Is("where") {
		// Blanks keep the places of errors.
		condition := strings.Repeat(" ", s.Token.At.End) + text[s.Token.At.End:]
		if st.loading.Where, err = parse.Condition(condition); err != nil {
			return nil, err
		}
	} else if s.Token.Kind != pglex.End {
		return nil, s.Unexpected("an option of COPY")
	}
	return st, cmp.Or(st.setOptions(options), st.setLoading(options))
}

// isInMustersWords says whether the value of an option is read by Muster's parser. Such a value is kept as it is written.
func isInMustersWords(name string) bool {
	return name == ast.OptionKey || name == ast.OptionReplaceSince || name == ast.OptionReplaceBefore
}

// parseOption reads such a value as a COPY of a file would.
func parseOption(name, written string) (ast.Option, error) {
	stmt, err := parse.Statement("COPY t FROM 'f' WITH (" + name + " = " + written + ")")
	if copied, ok := stmt.(*ast.CopyFrom); ok && err == nil {
		option := copied.Options[0]
		option.At = diag.Span{}
		return option, nil
	}
	return ast.Option{}, invalid("the value of %s cannot be read: %.80s", strings.ToUpper(name), written).
		WithHint("write it like KEY (order_no, line), REPLACE_SINCE '2026-01-31' or REPLACE_SINCE today() - 7d")
}

// readExpression returns the text up to the next comma or closing parenthesis of a list. Outside a list it takes one value.
func readExpression(s *pglex.Scanner, text string, inList bool) string {
	first := s.Token
	for s.Token.Kind != pglex.End && !s.Token.Is(",") && !s.Token.Is(")") {
		if s.Token.Is("(") {
			readBracketed(s, text)
		} else {
			s.Next()
		}
		if !inList {
			break
		}
	}
	written := strings.TrimSpace(text[first.At.Start:s.Token.At.Start])
	if first.IsValue() && first.Kind != pglex.Word && written == s.Written(first) { // in any of PostgreSQL's quotes
		return lex.Quote(first.Text, '\'')
	}
	return written
}

// setLoading takes the options that say what becomes of stored rows. The service checks their values.
func (st *copyStatement) setLoading(options map[string]string) (err error) {
	for _, name := range append([]string{"again", "ids"}, loadingOptions...) {
		value, given := options[name]
		switch {
		case !given:
		case !st.in:
			return invalid("%s is an option of COPY FROM", strings.ToUpper(name))
		case isInMustersWords(name):
			option, err := parseOption(name, value)
			if err != nil {
				return err
			}
			st.loading.Options = append(st.loading.Options, option)
		case name == "ids" && value != "exact":
			return invalid("the IDS of COPY can only be 'exact'")
		case name == "ids":
			st.exactIDs = true
		case name != "again":
			st.loading.Options = append(st.loading.Options, ast.Option{Key: ast.Ident{Name: name}, Value: value})
		default:
			if st.loading.Again, err = scalar.ParseBool(value); err != nil {
				return invalid("the AGAIN of COPY is true or false")
			}
		}
	}
	st.effects, err = write.EffectsOf(st.loading.Options)
	return err
}

// readBracketed returns the text between a bracket and the one that closes it.
func readBracketed(s *pglex.Scanner, text string) string {
	begin := s.Next().At.End
	for depth := 1; s.Token.Kind != pglex.End; {
		if t := s.Next(); t.Is("(") {
			depth++
		} else if t.Is(")") {
			if depth--; depth == 0 {
				return text[begin:t.At.Start]
			}
		}
	}
	return ""
}

// readName keeps capitals, as Muster does.
func readName(s *pglex.Scanner) string {
	switch s.Token.Kind {
	case pglex.Word:
		return s.Written(s.Next())
	case pglex.Quoted:
		return s.Next().Text
	}
	return ""
}

// readTable reads [ [ base "." ] schema "." ] name.
func readTable(s *pglex.Scanner) (base *ast.Ident, namespace, name string) {
	first := readName(s)
	if !s.Take(".") {
		return nil, ast.PublicSchema, first
	}
	second := readName(s)
	if !s.Take(".") {
		return nil, first, second
	}
	return &ast.Ident{Name: first}, second, readName(s)
}

func (st *copyStatement) selectFrom(namespace string) string {
	list := make([]string, len(st.columns))
	for i, name := range st.columns {
		list[i] = lex.Quote(name, '"')
	}
	if len(list) == 0 {
		list = []string{"*"}
	}
	table := lex.Quote(namespace, '"') + "." + lex.Quote(st.table, '"')
	if st.base != nil {
		table = lex.Quote(st.base.Name, '"') + "." + table
	}
	return "SELECT " + strings.Join(list, ", ") + " FROM " + table
}

// readCopyOptions reads them in brackets, or as they were written before PostgreSQL 9.
func readCopyOptions(s *pglex.Scanner, text string) (map[string]string, error) {
	options := map[string]string{}
	s.Take("with")
	bracketed := s.Take("(")
	for s.Token.Kind == pglex.Word && !s.Token.Is("where") {
		option := s.Token
		name, value := s.Next().Text, "true"
		switch s.Take("as"); name {
		case "csv", "binary":
			name, value = "format", name
		case "header", "again", ast.OptionReplaceByID, ast.OptionAllowEmpty, ast.OptionAllowRemoval, ast.OptionOnlyNew, ast.OptionOnlyEmpty, ast.OptionOnlyExisting, ast.OptionDryRun,
			ast.OptionReuseIDs:
			if bracketed && s.Token.IsValue() {
				value = s.Next().Text
			}
		case ast.OptionKey, ast.OptionReplaceSince, ast.OptionReplaceBefore:
			value = readExpression(s, text, bracketed)
		case "format", "delimiter", "null", "quote", "escape", "encoding", "ids", ast.OptionRows, ast.OptionAccept, ast.OptionTime:
			if !s.Token.IsValue() {
				return nil, s.Unexpected("the value of " + strings.ToUpper(name))
			}
			value = s.Next().Text
		default:
			return nil, diag.New(diag.NotYet, option.At, "COPY has no option %.40s here", strings.ToUpper(name)).
				WithHint("there are FORMAT, HEADER, DELIMITER, NULL, QUOTE, ESCAPE and ENCODING, and for COPY FROM also AGAIN, IDS, %s", strings.ToUpper(strings.Join(loadingOptions, ", ")))
		}
		if options[name] = value; bracketed && !s.Take(",") {
			break
		}
	}
	if bracketed && !s.Take(")") {
		return nil, s.Unexpected("an option of COPY")
	}
	return options, nil
}

func (st *copyStatement) setOptions(options map[string]string) (err error) {
	option := func(name, otherwise string) string {
		if value, given := options[name]; given {
			return value
		}
		return otherwise
	}
	character := func(name, otherwise string) byte {
		value := option(name, otherwise)
		if len(value) != 1 || value == "\n" || value == "\r" {
			err = invalid("the %s of COPY is one character of ASCII that is no line break", strings.ToUpper(name))
			return 0
		}
		return value[0]
	}
	if st.header, err = scalar.ParseBool(option("header", "false")); err != nil {
		return invalid("the HEADER of COPY is true or false")
	}
	switch st.format = strings.ToLower(option("format", "text")); st.format {
	case "text":
		st.delimiter, st.null = character("delimiter", "\t"), option("null", `\N`)
		if options["quote"]+options["escape"] != "" || strings.IndexByte(`\.abcdefghijklmnopqrstuvwxyz0123456789N`, st.delimiter) >= 0 {
			return invalid("the format text has no QUOTE or ESCAPE, and its DELIMITER is no letter, digit, point or backslash")
		}
	case "csv":
		st.delimiter, st.null, st.quote = character("delimiter", ","), option("null", ""), character("quote", `"`)
		if st.escape = character("escape", string(st.quote)); err == nil && st.delimiter == st.quote {
			return invalid("the DELIMITER and the QUOTE of COPY must differ")
		}
	case "binary":
		if st.header || options["delimiter"]+options["null"]+options["quote"]+options["escape"] != "" {
			return invalid("the format binary has no other options")
		}
	default:
		return invalid("the FORMAT of COPY is text, csv or binary, not %.40s", st.format)
	}
	if len(st.null) > maxSettingBytes || strings.ContainsAny(st.null, "\r\n"+string(st.delimiter)) {
		return invalid("the NULL of COPY is a short text without a line break or the DELIMITER")
	}
	if err == nil {
		_, err = acceptEncoding(nil, option("encoding", "UTF8"))
	}
	return err
}
