package manual

import (
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/projecturl"
)

// contributorDirectories are in the repository, but not in the manual. docs/embed.go leaves them out.
var contributorDirectories = []string{"adr", "dev"}

// IsForContributors reports whether a path below Root asks for something that only the repository has.
func IsForContributors(requested string) bool {
	top, _, _ := strings.Cut(repositoryName(requested), "/")
	return slices.Contains(contributorDirectories, top)
}

// RepositoryURL returns the repository's copy of what a path below Root asks for.
func RepositoryURL(version, requested string) string {
	return projecturl.FileURL(version, path.Join(directory, repositoryName(requested)))
}

// repositoryName returns the file or directory that a path below Root stands for.
func repositoryName(requested string) string {
	name := cleanName(requested)
	switch {
	case name == ".":
		return indexName
	case path.Ext(name) != "", slices.Contains(contributorDirectories, name):
		return name
	}
	return name + pageExt
}
