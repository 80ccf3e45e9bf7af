package plan

import "github.com/musterdb/muster/storage/schema"

// formulas are the entries of Functions that never appear in a plan, because the binder expands them into other functions.
var formulas = []Function{
	formula("if", schema.KindNull, "if(condition, a, b)", "a if the condition is true, else b", ACondition, AnyValues, AnyValues),
	formula("count_if", schema.KindInt, "count_if(condition)", "for how many rows it is true", ACondition),
	formula("bool_or", schema.KindBool, "bool_or(condition)", "whether it is true for some row", ACondition),
	formula("bool_and", schema.KindBool, "bool_and(condition)", "whether it is false for no row", ACondition),
	formula("approx_count_distinct", schema.KindInt, "approx_count_distinct(x)", "how many different values, exactly", AnyValues),
	formula("var_pop", schema.KindFloat, "var_pop(x)", "variance of a whole population", ANumber),
	formula("string_agg", schema.KindText, "string_agg(text, ', ' ORDER BY x)", "the texts of all rows, joined", AText, AText),
	formula("percentile_cont", schema.KindFloat, "percentile_cont(0.9) WITHIN GROUP (ORDER BY x)", "a percentile that may lie between two values", ANumber, AnyValues),
	formula("percentile_disc", schema.KindNull, "percentile_disc(0.9) WITHIN GROUP (ORDER BY x)", "a percentile that is one of the values", ANumber, AnyValues),
	formula("quantile_cont", schema.KindFloat, "quantile_cont(x, 0.9)", "percentile_cont", AnyValues, ANumber),
	formula("quantile_disc", schema.KindNull, "quantile_disc(x, 0.9)", "percentile_disc", AnyValues, ANumber),
	formula("percent_rank", schema.KindDecimal, "percent_rank() OVER (ORDER BY x)", "which part of the other rows comes before"),
	formula("cume_dist", schema.KindDecimal, "cume_dist() OVER (ORDER BY x)", "which part of the rows does not come after"),
	formula("sign", schema.KindInt, "sign(x)", "−1, 0 or 1", ANumber),
	formula("trunc", schema.KindInt, "trunc(x)", "rounded towards zero", ANumber),
	formula("width_bucket", schema.KindInt, "width_bucket(x, low, high, buckets)", "in which of equal parts of a range", ANumber, ANumber, ANumber, ANumber),
	formula("left", schema.KindText, "left(text, n)", "the first n characters, or all but the last −n", AText, AWholeNumber),
	formula("right", schema.KindText, "right(text, n)", "the last n characters, or all but the first −n", AText, AWholeNumber),
	formula("instr", schema.KindInt, "instr(text, 'part')", "where the part begins, or 0", AText, AFixedText),
	formula("starts_with", schema.KindBool, "starts_with(text, 'part')", "STARTS WITH", AText, AFixedText),
	formula("ends_with", schema.KindBool, "ends_with(text, 'part')", "ENDS WITH", AText, AFixedText),
	formula("regexp_matches", schema.KindBool, "regexp_matches(text, 'RE2')", "MATCHES", AText, AFixedText),
	formula("regexp_like", schema.KindBool, "regexp_like(text, 'RE2')", "MATCHES", AText, AFixedText),
	formula("concat_ws", schema.KindText, "concat_ws(', ', a, b)", "joined with a separator; nulls are left out", AFixedText),
	formula("list_contains", schema.KindBool, "list_contains(set, 'value')", "HAS", ASet, AText),
	formula("array_length", schema.KindInt, "array_length(set, 1)", "how many values; null for none", ASet, AWholeNumber),
	formula("date", schema.KindDate, "date(x)", "the day of a time", ATime),
	formula("to_date", schema.KindDate, "to_date(text, 'DD.MM.YYYY')", "a day from a text", AnyValues, AFixedText),
	formula("quarter", schema.KindInt, "quarter(x)", "1 to 4", ATime),
	formula("week", schema.KindInt, "week(x)", "the week of the year by ISO 8601", ATime),
	formula("dayofyear", schema.KindInt, "dayofyear(x)", "1 to 366", ATime),
	formula("minute", schema.KindInt, "minute(x)", "0 to 59", AnInstant),
	formula("dayname", schema.KindText, "dayname(x)", "Monday to Sunday", ATime),
	formula("monthname", schema.KindText, "monthname(x)", "January to December", ATime),
	formula("extract", schema.KindInt, "extract(week FROM x)", "a part of a time", AFixedText, ATime),
	formula("date_part", schema.KindInt, "date_part('week', x)", "a part of a time", AFixedText, ATime),
	formula("datediff", schema.KindInt, "datediff('day', from, to)", "how often a unit begins between two times", ATime, ATime, ATime),
	formula("date_add", schema.KindNull, "date_add(x, 30d)", "x + 30d", ATime, ADuration),
	formula("date_sub", schema.KindNull, "date_sub(x, 30d)", "x - 30d", ATime, ADuration),
	formula("to_char", schema.KindText, "to_char(x, 'YYYY-MM-DD HH24:MI')", "a time as a text", ATime, ATime),
	formula("strftime", schema.KindText, "strftime(x, '%Y-%m-%d %H:%M')", "a time as a text", ATime, ATime),
	formula("date_format", schema.KindText, "date_format(x, '%Y-%m-%d')", "a day as a text", ATime, ATime),
}

func formula(name string, result schema.Kind, syntax, help string, arguments ...Argument) Function {
	f := Function{Name: name, Class: Formula, Result: result, Syntax: syntax, Help: help}
	copy(f.Arguments[:], arguments)
	return f
}
