// Package importer uses each constructor of boardmem.
package importer

import (
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func New() trigger.Store                      { return boardmem.New() }
func Open(path string) (trigger.Store, error) { return boardmem.Open(path) }
func Read(path string) (trigger.Store, error) { return boardmem.Read(path) }
