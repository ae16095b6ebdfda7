//! How old requests and answers of the store are packed in a long run.

use sim_core::packed::{Pack, Packer, Unpacker};

use super::{Request, Response, Value};

impl Pack for Value {
    fn pack(&self, out: &mut Packer) {
        self.0.pack(out);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        Self(from.value())
    }
}

impl Pack for Request {
    fn pack(&self, out: &mut Packer) {
        self.key().pack(out);
        match self {
            Self::Get { .. } => out.put(0),
            Self::Put { .. } => out.put(1),
            Self::CompareAndSet { expected, .. } => (2_u64, *expected).pack(out),
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        let key = from.value();
        match from.take() {
            0 => Self::Get { key },
            1 => Self::Put { key },
            _ => Self::CompareAndSet { key, expected: from.value() },
        }
    }
}

impl Pack for Response {
    fn pack(&self, out: &mut Packer) {
        match self {
            Self::Value(value) => (0_u64, *value).pack(out),
            Self::Written => out.put(1),
            Self::Swapped(is_swapped) => out.put(2 + u64::from(*is_swapped)),
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        match from.take() {
            0 => Self::Value(from.value()),
            1 => Self::Written,
            kind => Self::Swapped(kind == 3),
        }
    }
}
