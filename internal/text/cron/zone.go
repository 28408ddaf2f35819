package cron

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // a container may have no time zones
)

var (
	zoneForm = regexp.MustCompile(`^[A-Z][A-Za-z0-9_+/-]*$`)
	zoneWord = regexp.MustCompile(`[A-Za-z]+`)
)

// irregularWords are the words in names of zones that are not simply capitalized. Go can't list
// the zones, and looks them up by their exact names.
var irregularWords = strings.Fields(`
	ACT CDT CET CHAT CST EDT EET EST GB GMT HST IN LHI MDT MET MST NSW NZ PDT PRC PST ROC ROK SU UCT US UTC WET
	BajaNorte BajaSur ComodRivadavia DeNoronha DumontDUrville EasterIsland McMurdo au es of`)

// Zone returns a time zone by its name in the IANA database, in any case and with spaces for
// underscores. The zone's String is the exact name.
func Zone(name string) (*time.Location, error) {
	name = strings.Join(strings.Fields(name), "_")
	recased := zoneWord.ReplaceAllStringFunc(name, func(word string) string {
		if i := slices.IndexFunc(irregularWords, func(w string) bool { return strings.EqualFold(w, word) }); i >= 0 {
			return irregularWords[i]
		}
		return strings.ToUpper(word[:1]) + strings.ToLower(word[1:])
	})
	// The name as it was written comes last, because some file systems ignore case.
	for _, name := range []string{recased, name} {
		if zoneForm.MatchString(name) && !strings.EqualFold(name, "Local") {
			if zone, err := time.LoadLocation(name); err == nil {
				return zone, nil
			}
		}
	}
	return nil, errors.New("must be the name of a time zone, such as Europe/Berlin, America/New_York or UTC")
}
