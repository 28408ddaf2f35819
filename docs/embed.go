// Package docs embeds the manual, which the server shows at /manual.
//
// Only cmd/triggerd imports this package, so editing a page rebuilds nothing else.
package docs

import "embed"

// Files has the pages, and the pictures, examples and schemas that they link to.
//
//go:embed *.md *.json *.yaml */*
var Files embed.FS
