//go:build sqlite

package twin

import _ "modernc.org/sqlite" // behind a tag, because it takes a minute to compile
