package convert

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// version is the major, minor and patch number of an action's release.
type version [3]int

// floating is a number that a tag such as v9 leaves out. Such a tag follows the latest release.
const floating = math.MaxInt

var (
	versionTag     = lazyregexp.MustCompile(`^(?:releases/)?[vV]?(\d{1,3})(?:\.(\d{1,3}))?(?:\.(\d{1,3}))?(?:-[\w.]+)?$`)
	versionComment = lazyregexp.MustCompile(`(?:^#\s*|[=@]|\b[vV])(\d{1,3})(?:\.(\d{1,3}))?(?:\.(\d{1,3}))?\b`)
	commitID       = lazyregexp.MustCompile(`^[0-9a-fA-F]{7,64}$`)
)

// parseVersion reads a tag, or the comment after a commit.
func parseVersion(ref, comment string) (v version, ok bool) {
	found := versionTag.FindStringSubmatch(ref)
	if commitID.MatchString(ref) {
		found = versionComment.FindStringSubmatch(comment)
	}
	if found == nil {
		return v, false
	}
	for i, digits := range found[1:] {
		v[i] = floating
		if number, err := strconv.Atoi(digits); err == nil {
			v[i] = number
		}
	}
	return v, true
}

func (v version) before(other version) bool { return slices.Compare(v[:], other[:]) < 0 }

func (v version) String() string {
	parts := []string{strconv.Itoa(v[0])}
	for _, number := range v[1:] {
		if number != floating {
			parts = append(parts, strconv.Itoa(number))
		}
	}
	return "v" + strings.Join(parts, ".")
}
