// Package projecturl has the addresses of the project's files that fit one version of the program.
package projecturl

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// SchemaPath is where a server offers its schema of triggers.yaml.
const SchemaPath = "/triggers.schema.json"

const (
	repository = "triggerd/triggerd"
	// defaultServer is the address of `triggerd serve` without flags.
	defaultServer = "http://localhost:8080"
	// schemaComment begins the line by which an editor finds a YAML file's schema.
	schemaComment = "# yaml-language-server: $schema="
)

// releaseTag matches the versions that scripts/release treats as releases. It excludes the output of
// `git describe` between two tags, and Go's pseudo-versions.
var releaseTag = lazyregexp.MustCompile(`^v\d+\.\d+\.\d+(-(alpha|beta|rc)[0-9.]*)?$`)

// FileURL returns the page of a file or directory in the repository: at the tag of a release, and otherwise on main.
func FileURL(version, path string) string {
	ref := "main"
	if releaseTag.MatchString(version) {
		ref = version
	}
	page := url.URL{Scheme: "https", Host: "github.com", Path: "/" + repository + "/blob/" + ref + "/" + path}
	return page.String()
}

// SchemaURL returns the address of a version's schema of triggers.yaml. A release uses its tag, which is the same
// for everyone who shares the file. Only a server has the schema of another build. server is "" if it is unknown.
func SchemaURL(version, server string) string {
	if releaseTag.MatchString(version) {
		return "https://raw.githubusercontent.com/" + repository + "/" + version + "/docs" + SchemaPath
	}
	base, err := url.Parse(cmp.Or(server, defaultServer))
	if err != nil {
		return defaultServer + SchemaPath
	}
	// The file is committed, so it gets no password or query.
	schema := url.URL{Scheme: base.Scheme, Host: base.Host, Path: strings.TrimRight(base.Path, "/") + SchemaPath}
	return schema.String()
}

// SchemaLine returns the first line of a triggers.yaml, which names its schema.
func SchemaLine(schemaURL string) string { return schemaComment + schemaURL + "\n" }

// WithoutSchemaLine returns a triggers.yaml without its first line, if that line names a schema.
func WithoutSchemaLine(file string) string {
	if first, rest, _ := strings.Cut(file, "\n"); strings.HasPrefix(first, schemaComment) {
		return rest
	}
	return file
}
