// Package fieldpath names the fields of nested input in errors.
package fieldpath

import (
	"fmt"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// longPath is the length from which a path also stands for all that is below it. Otherwise each entry of a long list
// would get a copy of its deep path.
const longPath = 160

var plainKey = lazyregexp.MustCompile(`^[A-Za-z0-9_-]{1,63}$`)

// Join returns the path of a key below a path. Unusual keys are quoted and cut.
func Join(path, key string) string {
	switch {
	case !plainKey.MatchString(key):
		return fmt.Sprintf("%s[%.40q]", path, key)
	case path == "":
		return key
	}
	return path + "." + key
}

// Key is Join for input whose size is not checked yet: a long path stays as it is.
func Key(path, key string) string {
	if len(path) >= longPath {
		return path
	}
	return Join(path, key)
}

// Index is Key for an entry of a list.
func Index(path string, i int) string {
	if len(path) >= longPath {
		return path
	}
	return fmt.Sprintf("%s[%d]", path, i)
}
