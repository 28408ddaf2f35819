package boardmongo

import (
	"github.com/triggerd/triggerd/internal/service/legacy/legacystore"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has names of version 0.1.0 (docs/reference/deprecated.md).

// The states of an index in 0.1.0.
//
// Deprecated: SchemaCheck never returns them. Use SchemaReady and SchemaNotReady.
const (
	SchemaChanged  SchemaStatus = "changed"
	SchemaExtra    SchemaStatus = "extra"
	SchemaLeftover SchemaStatus = "leftover"
	SchemaSame     SchemaStatus = "same"
)

// The defaults of Params.
//
// Deprecated: Leave the fields empty.
const (
	DatabaseDefault = "triggerd"
	TimeoutDefault  = trigger.StoreTimeoutDefault
)

// deprecatedMethods gives Store the methods of version 0.1.0 (docs/reference/deprecated.md).
type deprecatedMethods = legacystore.Methods

func (s *Store) addDeprecatedMethods() { s.deprecatedMethods = legacystore.New(s) }
