package load

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// UNSUBSCRIBE FILE and SUBSCRIBE FILE are a COPY into the contacts of a schema that exists only here, with these two attributes. Its rows
// are collected instead of stored, and are sent as statements once all are read (choices_send.go).
const (
	addressField = "address"
	timeField    = "time"

	addressID = schema.FirstAttrID
	timeID    = addressID + 1
)

// choiceLoad is one such statement.
type choiceLoad struct {
	*loader
	subscription *ast.Subscription
	channel      string // empty for all
	check        addressCheck
	choices      choiceSet
	mayBeHeader  string // the first line, if it is read as a row for its digits alone
	blank        int64  // rows without an address
	undated      int64  // rows without a time, in a file that has times
}

// Choices carries out UNSUBSCRIBE FILE or SUBSCRIBE FILE, and ignores cfg.Stmt. ask runs a statement that has some of the rows in the
// place of the file.
func Choices(ctx context.Context, cfg Config, stmt *ast.Subscription, ask AskChoices) (_ *ChoicesReport, err error) {
	defer cfg.Progress.Done()
	if cfg.Base == "" {
		return nil, cfg.withStatementText(diag.New(diag.Name, stmt.Channel.At, "a channel needs a base and none was named").WithHint("name it with --base or USE"))
	}
	cfg.Stmt, err = copyOfChoices(stmt)
	if err != nil {
		return nil, cfg.withStatementText(err)
	}
	job := &copyJob{Config: cfg}
	defer job.close()
	if err := job.fetch(ctx); err != nil {
		return nil, err
	}
	c := &choiceLoad{loader: newLoader(job.Config, job.file, newReport(), nil), subscription: stmt}
	err = c.collect(ctx)
	c.close()
	if err != nil {
		return nil, cfg.withStatementText(err)
	}
	return c.send(ask)
}

func assignment(name string, x ast.Expr) ast.Assign {
	return ast.Assign{Name: ast.Name{Parts: []ast.Ident{{Name: name}}}, X: x}
}

func textLiteral(text string) *ast.Literal { return &ast.Literal{Kind: ast.LitText, Text: text} }

func copyOfChoices(s *ast.Subscription) (*ast.CopyFrom, error) {
	stmt := &ast.CopyFrom{
		Target: ast.Ident{Name: bind.ContactsTable}, File: s.File, Options: s.Options, SkipBad: s.SkipBad, RejectsTo: s.RejectsTo,
		Map: []ast.Assign{assignment("id", textLiteral("any"))},
	}
	for _, a := range s.Map {
		field := addressField // under any name, such as that of the channel's attribute
		if strings.EqualFold(ast.Dotted(a.Name.Parts), timeField) {
			field = timeField
		}
		if len(assigned(field, stmt)) > 0 {
			return nil, diag.New(diag.Invalid, a.Name.Span(), "a row has one address and one time").WithHint("write (address = column, time = column)")
		}
		stmt.Map = append(stmt.Map, assignment(field, a.X))
	}
	known := append(tabular.DialectOptions(), "format", ast.OptionDryRun, ast.OptionQuery, ast.OptionAllowEmpty)
	for _, o := range s.Options {
		if name := o.Key.Name; !slices.Contains(known, name) {
			return nil, diag.New(diag.Invalid, o.At, "%s is no option for a file of addresses", name).WithHint("leave it out")
		}
	}
	if len(s.MoreTimes) > 0 {
		return nil, diag.New(diag.Invalid, s.MoreTimes[0].Span(), "AT has one instant for a file").WithHint("write (time = column) after the file's name")
	}
	return stmt, nil
}

func (c *choiceLoad) collect(ctx context.Context) error {
	if err := c.openFile(ctx); err != nil {
		return err
	}
	for {
		batch, err := c.reader.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return unreadable(c.Stmt.File, err)
		}
		if err := cmp.Or(c.addBatch(ctx, batch), ctx.Err()); err != nil {
			return err
		}
		done, total := c.reader.Progress()
		c.Progress.Update(c.report.read, done, total)
	}
	if len(c.choices.rows) == 0 && (!c.mapping.options.allowEmpty || c.report.read > 0) {
		return diag.New(diag.Invalid, c.Stmt.File.At, "%s has no addresses", c.Stmt.File.Text).
			WithHint("check the file, or say which column has them: FILE 'file' (address = column)")
	}
	c.noteZones()
	c.report.notes = slices.Concat(c.report.notes, c.mapping.schemaNotes(), c.reader.Notices())
	return nil
}

func (c *choiceLoad) openFile(ctx context.Context) error {
	sch, err := c.Client.Schema(ctx, c.Base)
	if err != nil {
		return err
	}
	c.check = addressCheck{client: c.Client, base: c.Base, channels: sch.Channels}
	if c.subscription.Channel.Name != "" {
		ch, err := bind.Channel(c.subscription.Channel, sch)
		if err != nil {
			return err
		}
		c.channel = ch.Name
		c.check.channels = []schema.Segment{*ch}
	}
	if err := c.file.makeRereadable(); err != nil {
		return err
	}
	if len(assigned(addressField, c.Stmt)) == 0 {
		if err := c.chooseColumn(); err != nil {
			return err
		}
	}
	opt, err := c.optionsOf(c.Stmt.Options)
	if err != nil {
		return err
	}
	opt.Needs = c.neededColumns(sch)
	c.reader, err = c.file.openAll(opt.Options)
	if err != nil {
		return err
	}
	with, err := c.mappingOptions(ctx, sch)
	if err != nil {
		return err
	}
	c.mapping = newMapping(schemaOfChoices(sch), c.Stmt, opt, c.file, c.reader, with)
	c.dryRun = opt.DryRun
	if !c.dryRun {
		c.rejects, err = openRejects(c.Stmt.RejectsTo, c.file.paths(), fileOf(c.reader), 0)
	}
	return err
}

// schemaOfChoices has the zone and the look-ups of a base. Its types are declared, so no cell widens one.
func schemaOfChoices(base *schema.Schema) *schema.Schema {
	sch := schema.New(base.Base, base.Name, base.Options)
	sch.Tables = base.Tables
	sch.Attrs = []schema.Attribute{
		{ID: addressID, Name: addressField, Type: schema.Type{Kind: schema.KindText}},
		{ID: timeID, Name: timeField, Type: schema.Type{Kind: schema.KindTimestamp}},
	}
	sch.NextAttr = timeID + 1
	return sch
}

// chooseColumn takes the addresses from the column with the name of a channel's attribute, or else from the only one.
func (c *choiceLoad) chooseColumn() error {
	columns, err := c.columnsOfFile()
	if err != nil {
		return err
	}
	column := addressField
	var named []string
	for _, ch := range slices.Backward(c.check.channels) {
		column = ch.Address
		i := slices.Index(columns, ch.Address)
		if i < 0 {
			i = slices.IndexFunc(columns, func(column string) bool { return strings.EqualFold(column, ch.Address) })
		}
		if i >= 0 && !slices.Contains(named, columns[i]) {
			named = append(named, columns[i])
		}
	}
	const howToSay = "say which of %s has the addresses: FILE 'file' (address = column)"
	switch {
	case len(named) == 1:
		column = named[0]
	case len(named) > 1:
		return diag.New(diag.Invalid, c.Stmt.File.At, "%s has the addresses of several channels; nothing was changed", c.Stmt.File.Text).WithHint(howToSay, phrase.List(named))
	case len(columns) > 1:
		return diag.New(diag.Invalid, c.Stmt.File.At, "%s has no column %s; nothing was changed", c.Stmt.File.Text, phrase.Name(column)).WithHint(howToSay, phrase.List(columns))
	case len(columns) == 0:
	case strings.ContainsAny(columns[0], "@0123456789") && optionOf(c.Stmt, "header") == nil: // mistaking an address for a header would lose an opt-out
		c.Stmt.Options = append(slices.Clip(c.Stmt.Options), ast.Option{Key: ast.Ident{Name: "header"}, Value: "false"})
		c.mayBeHeader = columns[0]
		return c.chooseColumn()
	default:
		column = columns[0]
	}
	c.Stmt.Map = append(c.Stmt.Map, assignment(addressField, &ast.Name{Parts: []ast.Ident{{Name: column, Quoted: true, At: c.Stmt.File.At}}}))
	return nil
}

// columnsOfFile returns those of the first file that is not empty. Its header may be found by the attributes of the addresses.
func (c *choiceLoad) columnsOfFile() ([]string, error) {
	opt, err := readOptions(c.Stmt.Options)
	if err != nil {
		return nil, err
	}
	for _, ch := range c.check.channels {
		opt.Needs = append(opt.Needs, ch.Address)
	}
	if c.file.parts == nil {
		if err := c.file.checkStart(); err != nil {
			return nil, err
		}
		r, err := c.file.open(opt.Options)
		if err != nil {
			return nil, err
		}
		return c.columnsOf(r)
	}
	for _, part := range c.file.parts {
		r, err := c.file.openPart(part, opt.Options)
		if errors.Is(err, tabular.ErrEmpty) {
			continue
		}
		if err != nil {
			return nil, err
		}
		columns, err := c.columnsOf(r)
		if err != nil || len(columns) > 0 {
			return columns, err
		}
	}
	return nil, nil
}

// columnsOf reads the first rows for their columns, and closes the reader.
func (c *choiceLoad) columnsOf(r *tabular.Reader) ([]string, error) {
	defer func() { _ = r.Close() }()
	if _, err := r.Next(); err != nil && !errors.Is(err, io.EOF) {
		return nil, unreadable(c.Stmt.File, err)
	}
	return r.Columns(), nil
}

func (c *choiceLoad) addBatch(ctx context.Context, batch *tabular.Batch) error {
	if err := c.mapping.survey(ctx, batch); err != nil {
		return c.mapping.withHeaderHint(err, batch)
	}
	mapped, err := c.mapping.rows.Draft(ctx, batch)
	if err != nil {
		return c.mapping.withHeaderHint(err, batch)
	}
	rows := choiceRows(&mapped)
	reasons, err := c.check.rejections(ctx, rows)
	if err != nil {
		return err
	}
	needsTimes := len(assigned(timeField, c.Stmt)) > 0 && c.subscription.Time == nil
	for i, row := range rows {
		switch {
		case row.address == "":
			c.blank++
		case reasons[i] != "" && row.address == c.mayBeHeader && !strings.Contains(row.address, "@"):
			delete(reasons, i)
			c.report.note(phrase.Name(row.address) + " in the first line was taken for the name of the column")
		case reasons[i] != "":
		case needsTimes && row.time == noTime && c.subscription.Subscribe: // it would lift every refusal up to now
			reasons[i] = "the time is empty"
		case needsTimes && row.time == noTime:
			c.undated++
			c.choices.add(row)
		default:
			c.choices.add(row)
		}
	}
	mapped.Reject(batch, reasons)
	if len(mapped.Rejected) > 0 && !c.Stmt.SkipBad && !c.dryRun {
		return c.badRow(mapped.Rejected[0], 1)
	}
	c.report.count(block{source: int64(batch.Source), good: int64(mapped.Rows), rejected: mapped.Rejected})
	return c.rejects.write(mapped.Rejected)
}

func choiceRows(mapped *ingest.Result) []choiceRow {
	upsert, hasRows := mapped.Part.(*change.Upsert)
	if !hasRows {
		return nil
	}
	rows := slices.Repeat([]choiceRow{{time: noTime}}, mapped.Rows)
	for k := range upsert.Cols {
		column := &upsert.Cols[k]
		for i := range rows {
			switch {
			case column.Op(i) != change.OpSet:
			case column.ID == uint32(addressID):
				rows[i].address = strings.TrimSpace(string(column.Text(i)))
			default:
				rows[i].time = column.Stored(i).I
			}
		}
	}
	return rows
}
