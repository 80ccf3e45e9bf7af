package parse

import (
	"regexp"
	"strings"
)

// ConditionEBNF returns the grammar of conditions as participle prints it, without look-aheads and SQL's other spellings. Its first
// rule is condition. It does not define the values and lists that leaves read, such as sum.
func ConditionEBNF() string {
	printed := secondWays.Replace(conditions().String())
	var out strings.Builder
	for _, line := range strings.Split(printed, "\n")[1:] { // the first is conditionGrammar
		name, body, _ := strings.Cut(strings.TrimSuffix(line, " ."), " = ")
		name = publishedName(name)
		if isUnlisted(name) {
			continue
		}
		rule := ebnfRule{symbols: ebnfSymbol.FindAllString(body, -1)}
		out.WriteString(name + " = " + rule.choice().String() + " .\n")
	}
	return out.String()
}

// secondWays merges the alternatives that the manual teaches as one.
var secondWays = strings.NewReplacer(
	`(<ident> | <quoted>)`, "name",
	`(<int> | <decimal> | <float>)`, "number",
	`instantLeaf "AGO"?`, "instantLeaf", // see beforeRule
)

// publishedNames are those that do not follow from the name of a type or a token.
var publishedNames = map[string]string{
	"nestedCondition": "condition", "filterCondition": "condition", "nestedTerm": "term", "joinedTerm": "term",
	"subjectLeaf": "sum", "setLeaf": "attribute", "inListLeaf": "list", "<measure>": "ordinal",
}

func publishedName(symbol string) string {
	if name, ok := publishedNames[symbol]; ok {
		return name
	}
	name := strings.Trim(symbol, "<>")
	name = strings.TrimSuffix(strings.TrimSuffix(name, "Rule"), "Leaf")
	return strings.ToLower(name[:1]) + name[1:]
}

func isUnlisted(name string) bool { return strings.HasPrefix(name, "sql") }

var ebnfSymbol = regexp.MustCompile(`"[^"]*"|<?\w+>?|\(\?[=!]|[()|?*+]`)

// ebnfChoice is a list of alternatives, each a sequence of printed items.
type ebnfChoice [][]string

func (c ebnfChoice) String() string {
	alternatives := make([]string, len(c))
	for i, items := range c {
		alternatives[i] = strings.Join(items, " ")
	}
	return strings.Join(alternatives, " | ")
}

// items returns the choice as a part of a sequence, in parentheses only if it needs them. repetition is ?, *, + or empty.
func (c ebnfChoice) items(repetition string) []string {
	switch {
	case len(c) == 0:
		return nil
	case len(c) == 1 && repetition == "":
		return c[0]
	case len(c) == 1 && len(c[0]) == 1:
		return []string{c[0][0] + repetition}
	}
	return []string{"(" + c.String() + ")" + repetition}
}

// ebnfRule is the unread rest of a rule's right-hand side.
type ebnfRule struct{ symbols []string }

// take consumes the next symbol if it is one of some characters.
func (r *ebnfRule) take(characters string) string {
	if len(r.symbols) == 0 || !strings.Contains(characters, r.symbols[0]) {
		return ""
	}
	return r.next()
}

func (r *ebnfRule) next() string {
	symbol := r.symbols[0]
	r.symbols = r.symbols[1:]
	return symbol
}

// choice reads alternatives up to a closing parenthesis or the end, and drops those of which nothing is listed.
func (r *ebnfRule) choice() (c ebnfChoice) {
	for more := true; more; more = r.take("|)") == "|" {
		var items []string
		for len(r.symbols) > 0 && r.symbols[0] != "|" && r.symbols[0] != ")" {
			operand := r.operand()
			items = append(items, operand.items(r.take("?*+"))...)
		}
		// An alternative that is one group needs no parentheses.
		if len(items) == 1 && strings.HasSuffix(items[0], ")") {
			group := ebnfRule{symbols: ebnfSymbol.FindAllString(items[0], -1)}
			c = append(c, group.operand()...)
		} else if len(items) > 0 {
			c = append(c, items)
		}
	}
	return c
}

// operand reads a symbol or a group. It returns nil for what is not listed.
func (r *ebnfRule) operand() ebnfChoice {
	symbol := r.next()
	switch {
	case symbol == "(":
		return r.choice()
	case symbol == "(?=", symbol == "(?!":
		r.choice()
		return nil
	case isUnlisted(publishedName(symbol)):
		return nil
	}
	return ebnfChoice{{publishedName(symbol)}}
}
