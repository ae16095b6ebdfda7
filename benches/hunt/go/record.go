package main

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
)

// Files and connections both carry records: a length, a checksum, and a body whose first byte is its kind.
const (
	baseRecord      = iota + 1 // the index and term after which the entries of a log begin
	entryRecord                // an entry, which replaces all earlier ones from its index on
	hardStateRecord            // the term, the vote and the commit index
	snapshotRecord
	messageRecord // from one node's Raft to another's
	requestRecord
	responseRecord
)

const (
	headerSize  = 8
	maxBodySize = 16 << 20 // so that a torn length cannot exhaust the memory
)

var errDamaged = errors.New("damaged record")

func appendRecord(buffer []byte, kind byte, payload []byte) []byte {
	body := append([]byte{kind}, payload...)
	buffer = binary.LittleEndian.AppendUint32(buffer, uint32(len(body)))
	buffer = binary.LittleEndian.AppendUint32(buffer, crc32.ChecksumIEEE(body))
	return append(buffer, body...)
}

func readRecord(reader io.Reader) (kind byte, payload []byte, err error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(reader, header[:]); err != nil {
		return 0, nil, err
	}
	size, sum := binary.LittleEndian.Uint32(header[:4]), binary.LittleEndian.Uint32(header[4:])
	// A power failure can leave zeros, and zero is the right checksum of an empty body.
	if size == 0 || size > maxBodySize {
		return 0, nil, errDamaged
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(reader, body); err != nil {
		return 0, nil, err
	}
	if crc32.ChecksumIEEE(body) != sum {
		return 0, nil, errDamaged
	}
	return body[0], body[1:], nil
}
