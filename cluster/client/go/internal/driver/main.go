// Command driver carries out the commands of the tests in cluster/client/conformance with the Go client.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	muster "github.com/musterdb/muster/cluster/client/go"
)

type object = map[string]any

type command struct {
	Do                                             string
	URLs                                           []string
	Base, Token, User, Password, CA, Consistency   string
	PreferFirst                                    bool `json:"prefer_first"`
	Count                                          int
	Timeout, Deadline, Silence, Linger             float64
	RetryFor                                       float64 `json:"retry_for"`
	Statement, Table, Position, Script, File, Name string
	Params                                         any
	BatchRows                                      int `json:"batch_rows"`
	Callback                                       bool
	Rows                                           []any
	Segments, Fields, Tables                       []string
}

type driver struct {
	client    *muster.Client
	writer    *muster.Writer
	reported  []muster.Rejection
	notes     []object
	next      func() (muster.WatchLine, error, bool)
	change    func() (muster.ChangeLine, error, bool)
	stopWatch func()
}

func main() {
	d, reply := &driver{stopWatch: func() {}}, object{}
	for {
		c, err := exchange(os.Args[1], reply)
		if err != nil {
			log.Fatal(err)
		}
		if reply, err = d.runInTime(c); err != nil {
			reply = object{"error": describe(err)}
		}
	}
}

func exchange(tests string, reply object) (c command, _ error) {
	body, err := json.Marshal(reply)
	if err != nil {
		return c, err
	}
	response, err := http.Post(tests, "application/json", bytes.NewReader(body))
	if err != nil {
		return c, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&c)
	return c, err
}

func (d *driver) runInTime(c command) (object, error) {
	if c.Deadline == 0 {
		return d.run(context.Background(), c)
	}
	ctx, cancel := context.WithTimeout(context.Background(), seconds(c.Deadline))
	defer cancel()
	return d.run(ctx, c)
}

func (d *driver) run(ctx context.Context, c command) (reply object, err error) {
	switch c.Do {
	case "client":
		d.stopWatch()
		d.client, err = muster.NewClient(muster.Options{
			URLs: c.URLs, Base: c.Base, Token: c.Token, User: c.User, Password: c.Password, CA: []byte(c.CA),
			Consistency: c.Consistency, PreferFirst: c.PreferFirst, Timeout: seconds(c.Timeout), Silence: seconds(c.Silence), RetryFor: seconds(c.RetryFor),
		})
	case "query":
		return d.query(ctx, c)
	case "queries":
		var all sync.WaitGroup
		failures := make([]error, c.Count)
		for i := range failures {
			all.Go(func() { _, failures[i] = d.client.Query(ctx, c.Statement) })
		}
		all.Wait()
		err = errors.Join(failures...)
	case "script":
		return d.script(ctx, c), nil
	case "copy":
		copied, err := d.client.Copy(ctx, c.Statement, []byte(c.File))
		if err != nil {
			return nil, err
		}
		return object{"stored": copied.Stored, "rejected": copied.Rejected}, nil
	case "quote":
		return object{"quoted": muster.QuoteName(c.Name)}, nil
	case "writer":
		d.notes = []object{}
		d.writer, err = d.client.Writer(c.Table, d.writerOptions(c))
	case "add":
		for i := 0; i < len(c.Rows) && err == nil; i++ {
			err = d.writer.Add(ctx, native(c.Rows[i]))
		}
	case "flush":
		err = d.writer.Flush(ctx)
		reply = object{"totals": totals(d.writer.Totals())}
	case "close":
		err = d.writer.Close(ctx)
		reply, d.reported = object{"reported": rejections(d.reported), "notes": d.notes, "totals": totals(d.writer.Totals())}, nil
	case "close in a hurry":
		ended, cancel := context.WithCancel(ctx)
		cancel()
		err = d.writer.Close(ended)
	case "watch":
		d.stopWatch()
		d.next, d.stopWatch = iter.Pull2(d.client.Watch(ctx, c.Segments, c.Position, c.Fields...))
	case "watch_segments":
		d.stopWatch()
		d.next, d.stopWatch = iter.Pull2(d.client.WatchSegments(ctx, c.Position, c.Fields...))
	case "watch_changes":
		d.stopWatch()
		d.change, d.stopWatch = iter.Pull2(d.client.WatchChanges(ctx, c.Tables, c.Position))
	case "next_change":
		return d.nextChange()
	case "next":
		line, err, _ := d.next()
		return object{
			"transition": line.Transition, "position": line.Position, "segment": line.Segment, "contact": line.Contact,
			"initial": line.Initial, "cause": line.Cause, "at": tagged(line.At), "fields": mapValues(line.Fields, tagged),
			"segment_key": line.SegmentKey, "segments": line.Segments,
		}, err
	}
	return reply, err
}

func (d *driver) nextChange() (object, error) {
	line, err, _ := d.change()
	rows := []object{}
	for _, row := range line.Rows {
		rows = append(rows, mapValues(row, tagged))
	}
	return object{
		"change": line.Change, "table": line.Table, "key": line.Key, "contact": line.Contact, "initial": line.Initial, "into": line.Into,
		"at": tagged(line.At), "time": tagged(line.Time), "rows": rows, "expired": slices.Sorted(maps.Keys(line.Expired)),
	}, err
}

func (d *driver) query(ctx context.Context, c command) (object, error) {
	params, _ := native(c.Params).([]any)
	if named, ok := native(c.Params).(object); ok {
		params = []any{muster.Named(named)}
	}
	result, err := d.client.Query(ctx, c.Statement, params...)
	if err != nil {
		return nil, err
	}
	columns, rows := []object{}, []object{}
	for _, column := range result.Columns {
		columns = append(columns, object{"name": column.Name, "type": column.Type})
	}
	for _, row := range result.Rows {
		rows = append(rows, mapValues(row, tagged))
	}
	return object{"columns": columns, "rows": rows, "message": result.Message, "warnings": result.Warnings, "secret": result.Secret}, nil
}

func (d *driver) script(ctx context.Context, c command) object {
	params, _ := native(c.Params).(object)
	results, err := d.client.Script(ctx, c.Script, params)
	said := []object{}
	for _, result := range results {
		said = append(said, object{"message": result.Message, "secret": result.Secret})
	}
	if err == nil {
		return object{"results": said}
	}
	described := describe(err)
	described["results"] = said
	return object{"error": described}
}

func (d *driver) writerOptions(c command) muster.WriterOptions {
	options := muster.WriterOptions{BatchRows: c.BatchRows, Linger: seconds(c.Linger), Params: url.Values{}}
	params, _ := c.Params.(object)
	for name, value := range params {
		options.Params.Set(name, fmt.Sprint(value))
	}
	if c.Callback {
		options.OnRejected = func(rejection muster.Rejection) { d.reported = append(d.reported, rejection) }
		options.OnNote = func(n muster.Note) {
			d.notes = append(d.notes, object{"kind": n.Kind, "column": n.Column, "message": n.Message})
		}
	}
	return options
}

func describe(err error) object {
	described := object{"code": "USAGE", "message": err.Error()}
	if e, ok := errors.AsType[*muster.Error](err); ok {
		described = object{"code": e.Code, "reason": e.Reason, "message": e.Message, "hint": e.Hint, "line": e.Line, "column": e.Column, "status": e.Status}
	}
	if e, ok := errors.AsType[*muster.WriteError](err); ok {
		described["rejected"], described["unconfirmed"] = rejections(e.Rejected), append([]string{}, e.Unconfirmed...)
	}
	return described
}

func rejections(all []muster.Rejection) []object {
	described := []object{}
	for _, r := range all {
		described = append(described, object{"row": r.Row, "column": r.Column, "reason": r.Reason})
	}
	return described
}

func totals(t muster.Totals) object {
	return object{
		"rows": t.Rows, "created": t.Created, "updated": t.Updated, "events": t.Events, "duplicates": t.Duplicates,
		"objects": t.Objects, "repeated": t.Repeated, "missing": t.Missing, "skipped": t.Skipped, "rejected": t.Rejected, "erased": t.Erased,
	}
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func mapValues(record object, convert func(any) any) object {
	converted := object{}
	for name, value := range record {
		converted[name] = convert(value)
	}
	return converted
}

func native(value any) any {
	switch value := value.(type) {
	case []any:
		var list []any // nil without elements, as in most programs
		for _, element := range value {
			list = append(list, native(element))
		}
		return list
	case object:
		return mapValues(value, native)
	}
	tag, digits, _ := strings.Cut(fmt.Sprint(value), ":")
	i, _ := strconv.ParseInt(digits, 10, 64)
	f, _ := strconv.ParseFloat(digits, 64)
	if converted, ok := (object{"object": digits, "int": i, "decimal": muster.Decimal(digits), "float": f, "time": time.UnixMilli(i)})[tag]; ok {
		return converted
	}
	return value
}

func tagged(value any) any {
	switch value := value.(type) {
	case int64:
		return fmt.Sprint("int:", value)
	case float64:
		return fmt.Sprint("float:", value)
	case muster.Decimal:
		return "decimal:" + string(value)
	case time.Time:
		if value.IsZero() {
			return nil
		}
		return fmt.Sprint("time:", value.UnixMilli())
	}
	return value
}
