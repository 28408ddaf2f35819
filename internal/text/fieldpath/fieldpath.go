// Package fieldpath names the fields of nested input in errors.
package fieldpath

import (
	"fmt"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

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
