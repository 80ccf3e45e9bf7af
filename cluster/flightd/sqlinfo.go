package flightd

import (
	"context"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql/schema_ref"
	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"

	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// sqlInfo is what the server says of itself. JDBC's DatabaseMetaData throws for a value that is missing, so what Muster lacks is listed too.
func sqlInfo(version string) map[flightsql.SqlInfo]any {
	info := map[flightsql.SqlInfo]any{
		flightsql.SqlInfoFlightSqlServerName:          "Muster",
		flightsql.SqlInfoFlightSqlServerVersion:       version,
		flightsql.SqlInfoFlightSqlServerArrowVersion:  arrow.PkgVersion,
		flightsql.SqlInfoFlightSqlServerReadOnly:      false,
		flightsql.SqlInfoFlightSqlServerSql:           true,
		flightsql.SqlInfoFlightSqlServerSubstrait:     false,
		flightsql.SqlInfoFlightSqlServerTransaction:   int32(flightsql.SqlTransactionNone),
		flightsql.SqlInfoFlightSqlServerCancel:        true,
		flightsql.SqlInfoFlightSqlServerBulkIngestion: true,
		flightsql.SqlInfoIdentifierQuoteChar:          `"`,
		flightsql.SqlInfoSearchStringEscape:           `\`,
		flightsql.SqlInfoCatalogTerm:                  "base",
		flightsql.SqlInfoKeywords:                     lex.Words(),
		flightsql.SqlInfoSupportsColumnAliasing:       true,
		flightsql.SqlInfoNullPlusNullIsNull:           true,
		flightsql.SqlInfoSupportsExpressionsInOrderBy: true,
		flightsql.SqlInfoSupportsOrderByUnrelated:     true,
		flightsql.SqlInfoBatchUpdatesSupported:        true,
		flightsql.SqlInfoSupportedGroupBy:             int32(3),
		flightsql.SqlInfoSupportedResultSetTypes:      int32(1 << pb.SqlSupportedResultSetType_SQL_RESULT_SET_TYPE_FORWARD_ONLY),
		flightsql.SqlInfoMaxStatementLen:              int64(schema.MaxStatementBytes),
		flightsql.SqlInfoSupportsConvert:              map[int32][]int32{},
	}
	// The others have the zero of their type: no, none, or no known limit. The numbers are ranges of the protocol's enum SqlInfo.
	for _, group := range []struct {
		zero   any
		ranges [][2]flightsql.SqlInfo
	}{
		{false, [][2]flightsql.SqlInfo{{500, 502}, {506, 506}, {518, 519}, {523, 524}, {527, 527}, {532, 532}, {536, 537}, {539, 539}, {556, 556}, {563, 563}, {565, 566}, {573, 576}}},
		{int32(0), [][2]flightsql.SqlInfo{{503, 503}, {505, 505}, {525, 526}, {528, 528}, {533, 535}, {538, 538}, {540, 540}, {564, 564}, {568, 571}}},
		{int64(0), [][2]flightsql.SqlInfo{{541, 555}, {558, 562}}},
		{"", [][2]flightsql.SqlInfo{{514, 514}, {529, 530}}},
		{[]string{}, [][2]flightsql.SqlInfo{{509, 512}}},
	} {
		for _, ids := range group.ranges {
			for id := ids[0]; id <= ids[1]; id++ {
				info[id] = group.zero
			}
		}
	}
	return info
}

// DoGetSqlInfo leaves out what the server does not know, where the library would refuse the whole request.
func (a *actions) DoGetSqlInfo(ctx context.Context, cmd flightsql.GetSqlInfo) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	known := &pb.CommandGetSqlInfo{}
	for _, id := range slices.Sorted(maps.Keys(a.info)) {
		if len(cmd.GetInfo()) == 0 || slices.Contains(cmd.GetInfo(), uint32(id)) {
			known.Info = append(known.Info, uint32(id))
		}
	}
	if len(known.Info) > 0 {
		return a.BaseServer.DoGetSqlInfo(ctx, known)
	}
	none := make(chan flight.StreamChunk)
	close(none)
	return schema_ref.SqlInfo, none, nil
}
