package source

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A shop's refusals reach a channel by themselves, but its opt-ins and new addresses only through the attributes that the channel reads.
// Which attribute means consent is the user's decision, so this file changes nothing. It proposes the statement.

// ConsentApart warns if a source writes other attributes than a channel reads. Each hint has a statement. mayHaveWritten is false for a
// new source.
func ConsentApart(src *catalog.Source, ch *schema.Segment, sch *schema.Schema, mayHaveWritten bool) []diag.Warning {
	j, c := joiningOf(src, ch, sch)
	if j == nil {
		return nil
	}
	return append(j.missed(c, mayHaveWritten), j.ignored(c)...)
}

// ConsentIgnored returns those warnings of ConsentApart that are about customers who are reached without having subscribed.
func ConsentIgnored(src *catalog.Source, ch *schema.Segment, sch *schema.Schema) []diag.Warning {
	j, c := joiningOf(src, ch, sch)
	if j == nil {
		return nil
	}
	return j.ignored(c)
}

// joiningOf also returns the source's consent for the channel's address. It returns nil if the source has none.
func joiningOf(src *catalog.Source, ch *schema.Segment, sch *schema.Schema) (*joining, preset.Consent) {
	spec, err := SpecOf(src)
	if err != nil || spec.provider == nil {
		return nil, preset.Consent{}
	}
	j := &joining{src: src, ch: ch, sch: sch, written: spec.provider.attributes(sch)}
	consents := slices.DeleteFunc(slices.Clone(spec.provider.Consents), func(c preset.Consent) bool {
		named := src.Options[optionChannel]
		return c.Address == preset.KeyEmail && named != "" && named != ch.Name
	})
	i := slices.IndexFunc(consents, j.writesAddress)
	if i < 0 {
		i = slices.IndexFunc(consents, j.mayShareAddress)
	}
	if i < 0 {
		return nil, preset.Consent{}
	}
	return j, consents[i]
}

// joining is a source and a channel.
type joining struct {
	src     *catalog.Source
	ch      *schema.Segment
	sch     *schema.Schema
	written []customerAttribute
}

// readsOwnConsent says whether the channel reads an attribute that is neither its address nor written by the source.
func (j *joining) readsOwnConsent() bool {
	address := j.addressAttributes()
	return slices.ContainsFunc(attributesRead(j.ch, j.sch), func(name string) bool { return !slices.Contains(address, name) && !j.writes(name) })
}

// ignored warns if the source gives its customers the channel's address, and they can pass the consent whatever they have answered.
func (j *joining) ignored(c preset.Consent) []diag.Warning {
	readsSource := j.writesAny(attributesRead(j.ch, j.sch), c.State)
	needsOtherAnswer := j.readsOwnConsent() && !j.allowsForNull()
	if !j.writesAddress(c) || readsSource || needsOtherAnswer {
		return nil
	}
	consent := c.State + " = 'subscribed'"
	if j.ch.Text != "TRUE" {
		consent = fmt.Sprintf("(%s) AND %s", j.ch.Text, consent)
	}
	advice := "unless the channel is for service mail, "
	if !j.writes(c.State) {
		advice += fmt.Sprintf("let the source write %s, and ", c.State)
	}
	const ignores = "the channel %s does not read the consent that the source %s receives, so it can reach customers who have not subscribed"
	warning := diag.Warning{Msg: fmt.Sprintf(ignores, quotedName(j.ch.Name), quotedName(j.src.Name))}
	warning = warning.Advising(advice+"to reach only the source's subscribers", diag.Advice{
		Action:    "Reach only the source’s subscribers",
		Statement: fmt.Sprintf("ALTER CHANNEL %s CONSENT (%s)", quotedName(j.ch.Name), consent),
	})
	if !j.writes(c.State) {
		warning.Advice = diag.Advice{} // the statement alone would leave the channel with nobody to reach
	}
	return []diag.Warning{warning}
}

// allowsForNull says whether the consent has a test that is written to pass a contact who has no value, such as opt_out IS NOT TRUE.
func (j *joining) allowsForNull() (allows bool) {
	condition, _ := parse.Condition(j.ch.Text) // it is canonical
	ast.Walk(condition, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.IsNull:
			allows = allows || !x.Not
		case *ast.IsDistinct:
			allows = allows || !x.Not
		case *ast.Call:
			allows = allows || x.Fn.Name == "coalesce"
		}
		return true
	})
	return allows
}

// missed warns of the subscribers whom the channel does not reach.
func (j *joining) missed(c preset.Consent, mayHaveWritten bool) []diag.Warning {
	var entries, doubts []string
	loss := "its new customers"
	if !j.writesAddress(c) {
		entries = append(entries, quotedName(j.ch.Address)+" = "+c.Address)
		doubts = append(doubts, fmt.Sprintf("if %s is the customer's %s, ", quotedName(j.ch.Address), c.Address))
	}
	var test consentTest
	if j.readsOwnConsent() && !j.writesAny(attributesRead(j.ch, j.sch), c.State) {
		tests := j.consentTests()
		if len(tests) == 1 {
			test = tests[0]
		} else {
			test = consentTest{"the_consent", "TRUE", "FALSE"}
			doubts = append(doubts, "with your attribute and its values in the place of the_consent, ")
		}
		const entry = "%s = CASE WHEN %[2]s = 'subscribed' THEN %[3]s WHEN %[2]s = 'unsubscribed' THEN %[4]s END"
		entries = append(entries, fmt.Sprintf(entry, quotedName(test.attribute), c.State, test.yes, test.no))
		loss = "those who give their consent there"
	}
	if len(entries) == 0 {
		return nil
	}
	const apart = "the source %s writes other attributes than the channel %s reads, so %s are not reached"
	problem := fmt.Sprintf(apart, quotedName(j.src.Name), quotedName(j.ch.Name), loss)
	join := diag.Warning{Msg: problem + "; " + strings.Join(doubts, "and ") + "this statement joins them", Hint: j.replacement(entries), Plain: problem}
	if len(doubts) > 0 {
		return []diag.Warning{join}
	}
	join.Reason = diag.ConsentApart
	if !mayHaveWritten || !j.writes(c.State) {
		return []diag.Warning{join}
	}
	return []diag.Warning{join, {
		Msg: "this statement then adds the subscribers whom the source has already brought", Reason: diag.ConsentToCopy,
		Plain: "the subscribers whom the source has already brought are not reached either",
		Hint:  fmt.Sprintf("UPDATE contacts SET %[1]s = %[2]s WHERE %[1]s IS NULL AND %[3]s = 'subscribed'", quotedName(test.attribute), test.yes, c.State),
	}}
}

func quotedName(name string) string { return print.Name(ast.Ident{Name: name, Quoted: true}) }

func (j *joining) writes(attribute string) bool {
	return slices.ContainsFunc(j.written, func(a customerAttribute) bool { return a.name == attribute })
}

// writesAny says whether a field goes into one of some attributes.
func (j *joining) writesAny(attributes []string, field string) bool {
	return slices.ContainsFunc(j.written, func(a customerAttribute) bool { return a.field == field && slices.Contains(attributes, a.name) })
}

func (j *joining) writesAddress(c preset.Consent) bool {
	return j.writesAny(j.addressAttributes(), c.Address)
}

// mayShareAddress says whether it is worth asking if the channel's address is one that the source writes elsewhere.
func (j *joining) mayShareAddress(c preset.Consent) bool {
	attr, _ := j.sch.Attr(j.ch.Address)
	if attr.ID == schema.AttrIDOf || attr.Type != textType || attr.Name == c.Address || j.writes(attr.Name) {
		return false
	}
	isNamed := c.Address == preset.KeyEmail && j.src.Options[optionChannel] == j.ch.Name
	return isNamed || strings.Contains(strings.ToLower(strings.ReplaceAll(attr.Name, "-", "")), c.Address)
}

func (j *joining) addressAttributes() []string {
	if value, ok := j.sch.Value(j.ch.Address); ok {
		return attributesRead(value, j.sch)
	}
	return []string{j.ch.Address}
}

// attributesRead returns those that a definition reads, also through others.
func attributesRead(definition *schema.Segment, sch *schema.Schema) (names []string) {
	reached := []*schema.Segment{definition}
	for i := 0; i < len(reached); i++ {
		for _, id := range reached[i].Attrs {
			attr, _ := sch.AttrByID(id)
			names = append(names, attr.Name)
		}
		for _, id := range reached[i].Uses {
			if used, ok := sch.Definition(id); ok && !slices.Contains(reached, used) {
				reached = append(reached, used)
			}
		}
	}
	return names
}

// consentTest is an attribute, with a literal that passes a channel's consent and one that does not.
type consentTest struct{ attribute, yes, no string }

// consentTests returns one test for each attribute that the consent compares with a value, and that the source does not write.
func (j *joining) consentTests() []consentTest {
	tests := map[string]consentTest{}
	condition, _ := parse.Condition(j.ch.Text) // it is canonical
	ast.Walk(condition, func(x ast.Expr) bool {
		if both, ok := x.(*ast.Binary); ok && (both.Op == ast.OpAnd || both.Op == ast.OpOr) {
			return true
		}
		test := consentTestOf(x)
		if _, isStored := j.sch.Attr(test.attribute); isStored && !j.writes(test.attribute) {
			tests[test.attribute] = test
		}
		_, isGroup := x.(*ast.Paren)
		return isGroup
	})
	return slices.Collect(maps.Values(tests))
}

// consentTestOf returns a test without an attribute for a condition that is no plain comparison.
func consentTestOf(x ast.Expr) consentTest {
	switch x := x.(type) {
	case *ast.Name:
		return consentTest{ast.Dotted(x.Parts), "TRUE", "FALSE"}
	case *ast.Unary:
		return comparedWith(x.X, &ast.Literal{Kind: ast.LitBool, Text: "TRUE"}, false)
	case *ast.In:
		if len(x.Values) > 0 {
			return comparedWith(x.X, x.Values[0], !x.Not)
		}
	case *ast.Binary:
		if x.Op == ast.OpEq || x.Op == ast.OpNe {
			return comparedWith(x.X, x.Y, x.Op == ast.OpEq)
		}
	}
	return consentTest{}
}

var oppositeLiterals = map[string]string{"TRUE": "FALSE", "FALSE": "TRUE", "1": "0", "0": "1"}

func comparedWith(attribute, value ast.Expr, meansYes bool) consentTest {
	name, isName := attribute.(*ast.Name)
	literal, isLiteral := value.(*ast.Literal)
	if !isName || !isLiteral {
		return consentTest{}
	}
	test := consentTest{ast.Dotted(name.Parts), "'subscribed'", "'unsubscribed'"}
	if literal.Kind != ast.LitText {
		opposite, known := oppositeLiterals[literal.Text]
		if !known {
			return consentTest{}
		}
		test.yes = opposite
		test.no = opposite
	}
	if meansYes {
		test.yes = print.Expr(literal)
	} else {
		test.no = print.Expr(literal)
	}
	return test
}

// replacement returns the statement that adds entries to the source's list. It keeps the secret by leaving it out.
func (j *joining) replacement(entries []string) string {
	src := j.src
	if src.Mapping != "" {
		entries = slices.Insert(entries, 0, src.Mapping[1:len(src.Mapping)-1])
	}
	text := fmt.Sprintf("CREATE OR REPLACE SOURCE %s WEBHOOK INTO %s (%s)", quotedName(src.Name), quotedName(src.Target), strings.Join(entries, ", "))
	if src.Where != "" {
		text += " WHERE " + src.Where
	}
	var options []string
	for name, value := range explicitOptions(&src.SourceDefinition) {
		options = append(options, name+" = "+lex.Quote(value, '\''))
	}
	slices.Sort(options)
	return text + " WITH (" + strings.Join(options, ", ") + ")"
}
