package session

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
)

// Parse parses a statement in the session's dialect.
func (s *Session) Parse(text string) (ast.Stmt, error) {
	stmt, _, err := parse.StatementIn(text, s.Dialect)
	return stmt, namingDialect(text, err)
}

// dialectSetting matches the tokens of a statement about the dialect. Its groups are SHOW, and what follows the name in a SET.
var dialectSetting = regexp.MustCompile(`(?is)^(?:(?:(SHOW)|RESET) muster \. dialect|SET (?:SESSION )?muster \. dialect (?:=|TO) (.+?))(?: ;)?$`)

// Setting carries out SET, RESET or SHOW of muster.dialect, and says whether the text was one of these. HTTP has no sessions, so the
// dialect is kept here and sent with each statement.
func (s *Session) Setting(ctx context.Context, text string) (isSetting bool, _ error) {
	match := dialectSetting.FindStringSubmatch(firstTokens(text))
	if match == nil {
		return false, nil
	}
	shows, name := match[1] != "", match[2]
	if shows {
		return true, s.showDialect(ctx)
	}
	dialect, exists := ast.DialectNamed(strings.Trim(name, `'"`))
	if !exists && name != "" && !strings.EqualFold(name, "DEFAULT") {
		return true, diag.New(diag.Invalid, diag.Span{}, "there is no dialect %s", phrase.Short(name)).WithHint("write 'muster' or 'postgresql'")
	}
	s.Dialect, s.hasChosenDialect = dialect, exists
	return true, nil
}

// repeatsDifference notes a warning, and says whether it tells of a difference from PostgreSQL that the session has shown before.
func (s *Session) repeatsDifference(warning string) bool {
	if !strings.Contains(warning, "muster.dialect") { // the hint of each such warning names the setting
		return false
	}
	if s.toldDifferences == nil {
		s.toldDifferences = map[string]bool{}
	}
	told := s.toldDifferences[warning]
	s.toldDifferences[warning] = true
	return told
}

// firstTokens returns more tokens of a text than a setting has, with one blank between them. It is empty if they cannot be read.
func firstTokens(text string) string {
	const most = 10
	scanner, err := lex.New(text)
	if err != nil {
		return ""
	}
	var words []string
	for range most {
		t, err := scanner.Next()
		if err != nil {
			return ""
		}
		if t.Kind == lex.EOF {
			break
		}
		words = append(words, text[t.Start:t.End])
	}
	return strings.Join(words, " ")
}

// showDialect answers with a row, in the session's format. Only a base can answer a SELECT.
func (s *Session) showDialect(ctx context.Context) error {
	if s.Base == "" {
		fmt.Fprintln(s.Notes, s.Dialect)
		return nil
	}
	return s.Script(ctx, fmt.Sprintf(`SELECT '%s' AS "muster.dialect"`, s.Dialect))
}

// namingDialect adds a hint to the syntax error of a statement that the dialect postgresql can parse. The server, which gives that hint
// for other errors, never gets such a statement.
func namingDialect(text string, err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	stmt, _, refusal := parse.StatementIn(text, ast.PostgreSQL)
	if _, isCount := stmt.(*ast.Count); isCount || refusal != nil { // who writes COUNT does not mean PostgreSQL's SQL
		return err
	}
	return new(*known).WithHint("%s", phrase.JoinHints(known.Hint, "after SET muster.dialect = 'postgresql' this form is accepted"))
}
