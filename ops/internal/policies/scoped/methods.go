package scoped

import (
	"context"
	"reflect"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/policies/adminscope"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
)

// Register adds the methods list, show, set and remove to the admin API.
func (s Setting[T]) Register(server *admin.Server, db record.Store) {
	h, key := handlers[T]{s, db}, reflect.StructOf([]reflect.StructField{s.Request.Field(0)})
	empty := reflect.TypeFor[admin.Empty]()
	server.DescribeResource(s.Resource)
	server.HandleValues(s.List.Method, empty, reflect.SliceOf(s.Item), h.list)
	server.HandleValues(s.Show.Method, key, s.Item, h.show)
	server.HandleValues(s.Set.Method, s.Request, empty, h.set)
	server.HandleValues(s.Remove.Method, key, empty, h.remove)
}

type handlers[T any] struct {
	Setting[T]
	db record.Store
}

func (h handlers[T]) list(ctx context.Context, _ resource.Values) (any, error) {
	v, err := record.Latest(ctx, h.db)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	list := []resource.Values{}
	rows, err := h.Table.List(v, record.Site, "")
	for _, row := range rows {
		item, err := h.item(v, row)
		if err == nil && admin.CallerOf(ctx).Manages(h.nameIn(item)) {
			list = append(list, item)
		} else if store.IgnoreNotFound(err) != nil { // a removed account keeps its record for an undelete
			return nil, err
		}
	}
	return list, err
}

func (h handlers[T]) show(ctx context.Context, request resource.Values) (any, error) {
	v, err := record.Latest(ctx, h.db)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	row, err := h.existing(ctx, v, request)
	if err != nil {
		return nil, err
	}
	return h.item(v, row)
}

func (h handlers[T]) set(ctx context.Context, request resource.Values) (any, error) {
	_, err := record.Transact(ctx, h.db, func(v *state.View) ([]record.Change, error) {
		row, err := h.find(ctx, v, request)
		if err != nil {
			return nil, err
		} else if !row.Exists() {
			row.Value = h.defaults()
		}
		row.Value, err = h.edit(row.Value, request)
		return []record.Change{h.Table.Save(row)}, err
	})
	return admin.Empty{}, err
}

func (h handlers[T]) remove(ctx context.Context, request resource.Values) (any, error) {
	_, err := record.Transact(ctx, h.db, func(v *state.View) ([]record.Change, error) {
		row, err := h.existing(ctx, v, request)
		return []record.Change{h.Table.Delete(record.Site, row.Key)}, err
	})
	return admin.Empty{}, err
}

func (h handlers[T]) nameIn(values resource.Values) string { return h.Fields[0].Get(values)[0] }

func (h handlers[T]) item(v *state.View, row record.Row[T]) (item resource.Values, err error) {
	item = resource.As[resource.Values](row.Value)
	item[h.Fields[0].Name], err = scope.Scope(row.Key).Name(v)
	return item, err
}

// find returns the record that a request names, which may not exist.
func (h handlers[T]) find(ctx context.Context, v *state.View, request resource.Values) (row record.Row[T], err error) {
	owner, err := adminscope.Parse(ctx, v, h.nameIn(request))
	if err != nil {
		return row, err
	} else if h.Fields[0].Format != resource.Scope && owner.Kind() != scope.KindDomain {
		return row, admin.DomainError(h.nameIn(request), store.ErrNotFound)
	}
	return h.Table.Get(v, record.Site, string(owner))
}

func (h handlers[T]) existing(ctx context.Context, v *state.View, request resource.Values) (record.Row[T], error) {
	row, err := h.find(ctx, v, request)
	if err == nil && !row.Exists() {
		err = i18n.Errorf(store.ErrNotFound, "resource.not-found", "there is no %s for %s", h.Noun, h.nameIn(request))
	}
	return row, err
}
