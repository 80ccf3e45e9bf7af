package load

import (
	"context"
	"encoding/csv"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/pattern"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// addressForm is how the addresses of a channel are written.
type addressForm struct {
	pattern   func() *regexp.Regexp
	rejection string
}

var (
	emailForm = &addressForm{pattern.Lazy(`^[^@\pZ\pC<>()\[\],;:"]+@[\pL\pM\pN._-]*[\pL\pM\pN]$`), "the value is not one email address and nothing else"}
	phoneForm = &addressForm{pattern.Lazy(`^\(?\+?[ ()./-]*(\d[ ()./-]*){1,19}$`), "the value is not one phone number and nothing else"}
	anyForm   = &addressForm{pattern: pattern.Lazy(``)} // as of the tokens of devices

	containsEmail = pattern.Lazy(`\w@[\w-]+\.\pL`)
)

// addressCheck finds values that are not valid addresses for a channel. Channels declare no format, so it uses the format of the
// majority of stored addresses. A value that some contact has is always valid.
type addressCheck struct {
	client   *client.Client
	base     string
	channels []schema.Segment // those of the statement
	channel  *schema.Segment  // the one whose addresses the file has; nil if none has any that the caller may read
	form     *addressForm     // nil before the first rows
}

// rejections returns the reasons by the indexes of the rows.
func (a *addressCheck) rejections(ctx context.Context, rows []choiceRow) (map[int]string, error) {
	if a.form == nil {
		if err := a.learnForm(ctx, rows); err != nil {
			return nil, err
		}
	}
	var malformed []int
	for i, row := range rows {
		if row.address != "" && !a.form.pattern().MatchString(row.address) {
			malformed = append(malformed, i)
		}
	}
	reasons := map[int]string{}
	for page := range slices.Chunk(malformed, statementBytes/maxAddressBytes) {
		sought := []string{"''"}
		for _, i := range page {
			if len(rows[i].address) <= maxAddressBytes {
				sought = append(sought, print.Expr(textLiteral(strings.ToLower(rows[i].address))))
			}
		}
		stored, err := a.stored(ctx, a.channel, "IN ("+strings.Join(sought, ", ")+") GROUP BY 1")
		if err != nil {
			return nil, err
		}
		for _, i := range page {
			if !slices.Contains(stored, strings.ToLower(rows[i].address)) {
				reasons[i] = a.form.rejection
			}
		}
	}
	return reasons, nil
}

// maxAddressBytes is more than an email address or a phone number can have.
const maxAddressBytes = 256

// learnForm infers the format from stored addresses, or from the file if there are none that the caller may read. Among several
// channels it takes one whose addresses look like those of the file, or else the first that has any.
func (a *addressCheck) learnForm(ctx context.Context, rows []choiceRow) error {
	var ofFile []string
	for _, row := range rows {
		if row.address != "" {
			ofFile = append(ofFile, row.address)
		}
	}
	formOfFile := formOf(ofFile)
	a.form = formOfFile
	for i := range a.channels {
		sample, err := a.stored(ctx, &a.channels[i], "!= '' LIMIT 200")
		if err != nil {
			return err
		}
		if form := formOf(sample); len(sample) > 0 && (a.channel == nil || form == formOfFile) {
			a.channel = &a.channels[i]
			a.form = form
		}
	}
	return nil
}

// formOf returns the format of the majority of some addresses.
func formOf(sample []string) *addressForm {
	mostMatch := func(pattern *regexp.Regexp) bool {
		others := slices.DeleteFunc(slices.Clone(sample), pattern.MatchString)
		return 2*len(others) < len(sample)
	}
	switch {
	case mostMatch(containsEmail()), mostMatch(emailForm.pattern()):
		return emailForm
	case mostMatch(phoneForm.pattern()):
		return phoneForm
	}
	return anyForm
}

// stored returns the folded addresses of contacts that pass a test. It returns none to a caller who may not read them.
func (a *addressCheck) stored(ctx context.Context, ch *schema.Segment, test string) ([]string, error) {
	if ch == nil {
		return nil, nil
	}
	folded := "lower(" + print.Expr(bind.WithoutOuterWhiteSpace(bind.ChannelAddress(ch))) + ")"
	answer, err := a.client.Query(ctx, a.base, fmt.Sprintf("SELECT %[1]s FROM contacts WHERE %[1]s %s", folded, test), "csv")
	if isRefusal(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	lines, err := csv.NewReader(answer.Body).ReadAll()
	if err != nil || len(lines) == 0 {
		return nil, err
	}
	return slices.Concat(lines[1:]...), nil
}
