package diag

// SettingDialect says how to get the dialect postgresql.
const SettingDialect = "run SET muster.dialect = 'postgresql' in the shell, the console or psql, or add dialect=postgresql to an HTTP request"
