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

func repositoryName(requested string) string {
	name := cleanName(requested)
	if present, found := formerPages[strings.TrimSuffix(name, pageExt)]; found {
		return present
	}
	switch {
	case name == ".":
		return indexName
	case path.Ext(name) == "":
		return name + pageExt
	}
	return name
}
