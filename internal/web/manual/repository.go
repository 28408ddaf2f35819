package manual

import (
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/projecturl"
)

// contributorDirectories are in the repository, but not in the manual. docs/embed.go leaves them out.
var contributorDirectories = []string{"adr", "dev"}

// formerPages has the present names for those former addresses that don't name their file.
var formerPages = map[string]string{
	"adr":                  "adr/README.md",
	"dev":                  "dev",
	"github-pull-requests": "reviews.md",
	"reference/benchmarks": "dev/benchmarks.md",
}

// IsForContributors reports whether a path below Root asks for something that only the repository has.
func IsForContributors(requested string) bool {
	top, _, _ := strings.Cut(repositoryName(requested), "/")
	return slices.Contains(contributorDirectories, top)
}

// RepositoryURL returns the repository's copy of what a path below Root asks for.
func RepositoryURL(version, requested string) string {
	return projecturl.FileURL(version, path.Join(directory, repositoryName(requested)))
}

// presentName returns the name that a path below Root stands for, and whether the path is a former address.
func presentName(requested string) (_ string, former bool) {
	name := cleanName(requested)
	if present, found := formerPages[strings.TrimSuffix(name, pageExt)]; found {
		return present, true
	}
	return name, false
}

func repositoryName(requested string) string {
	name, former := presentName(requested)
	switch {
	case former:
		return name
	case name == ".":
		return indexName
	case path.Ext(name) == "":
		return name + pageExt
	}
	return name
}
