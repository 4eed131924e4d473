package pageserver

import "tornpage/engine/lake/internal/layer"

// mergeInput reads a layer in key order, and holds one of its files in memory.
type mergeInput struct {
	layer.Cursor
	unread []layer.File
}

// merge writes all versions of consecutive delta layers, oldest first, to w.
func (sh *shard) merge(layers layer.Stack, w *layerWriter) error {
	inputs := make([]mergeInput, len(layers))
	for i := range layers {
		inputs[i].unread = layers[i].Files
	}
	var versions []layer.Version
	for w.err == nil {
		key, found, err := sh.nextKey(inputs)
		if !found {
			return err
		}
		for i := range inputs {
			if versions, err = inputs[i].Take(key, versions); err != nil {
				return sh.retry(func() error { return corrupt(err) }) // ends the process
			}
		}
		w.add(key, versions)
		clear(versions) // they keep their files in memory
		versions = versions[:0]
		sh.flushLargeLayers()
	}
	return w.err
}

// nextKey returns the lowest unread key of the inputs, and reads their next files as needed.
func (sh *shard) nextKey(inputs []mergeInput) (lowest layer.Key, found bool, err error) {
	for i := range inputs {
		in := &inputs[i]
		if _, more := in.Key(); !more && len(in.unread) > 0 {
			if err := sh.retry(func() error { return sh.readNextFile(in) }); err != nil {
				return 0, false, err
			}
		}
		if key, more := in.Key(); more && (!found || key < lowest) {
			lowest, found = key, true
		}
	}
	return lowest, found, nil
}

func (sh *shard) readNextFile(in *mergeInput) error {
	f := &in.unread[0]
	content, err := sh.readExtent(f, f.Whole)
	if err != nil {
		return err
	}
	in.Cursor, err = layer.NewCursor(f, content)
	in.unread = in.unread[1:]
	return corrupt(err)
}
