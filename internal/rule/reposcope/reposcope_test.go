package reposcope

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIncludes(t *testing.T) {
	t.Parallel()
	const all, octo = "Octo/Hello octo/* new/api new/*", "Octo/Hello octo/*"
	for when, want := range map[string]string{
		`fold(R) == "octo/hello" && !card.finished`:         octo,
		`has(card.external) && "OCTO/hello" == R`:           octo,
		`R.lowerAscii() in ["octo/other", "new/api"]`:       "octo/* new/api new/*",
		`R in {"octo/hello": 1}`:                            octo,
		`R == "old/a" || (R == "old/b" && card.locked)`:     "",
		`!(R != "octo/hello" || card.locked)`:               octo,
		`card.?external.?repo.orValue("") == fold("old/a")`: "",
		`["old/a", "octo/hello"].exists(r, r == R)`:         octo,
		`R == "octo/hello" ? card.locked : false`:           octo,
		`R.startsWith("oc")`:                                octo,
		`R.startsWith("octo/") && R == "octo/other"`:        "octo/*",
		`glob(R, "octo/h*")`:                                octo,
		`R.endsWith("/api")`:                                "octo/* new/api new/*",
		`R.contains("ell")`:                                 octo + " new/*",
		`R.matches("^octo/(hello|bye)$")`:                   octo + " new/*",
		`R == "hello"`:                                      "",
		`R != "old/a"`:                                      all,
		`!(R in ["old/a"])`:                                 all,
		`R == "old/a" || card.locked`:                       all,
		`R == "old/a" ? card.locked : card.finished`:        all,
		`R in ["old/a", card.title]`:                        all,
		`R in ["old/a", ""]`:                                all,
		`card.labels.exists(l, l == R)`:                     all,
		`event.data.repo == "old/a"`:                        all,
		`R.split("/")[1] == "hello"`:                        all,
		`R ==`:                                              all,
	} {
		scope := Of(strings.ReplaceAll(when, "R", "card.external.repo"))
		included := slices.DeleteFunc(strings.Fields(all), func(repo string) bool { return !scope.Includes(repo) })
		assert.Equal(t, want, strings.Join(included, " "), when)
	}
}
