//! Parses the records of `e2d keys --binary`, whose format is in `e2d/cli/src/keys/binary.rs`.

pub(crate) struct Record<'a> {
    pub(crate) kind: u8,
    pub(crate) revision: i64,
    /// The key's version in a put, and the restored revision in a restore.
    pub(crate) number: i64,
    pub(crate) unix_millis: i64,
    pub(crate) key: &'a [u8],
    pub(crate) value: &'a [u8],
}

impl<'a> Record<'a> {
    /// Returns the first record and the remaining bytes, or `None` if the record is incomplete.
    pub(crate) fn split(mut bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let kind = *bytes.split_off_first()?;
        let mut integer = || Some(i64::from_le_bytes(bytes.split_off(..8)?.try_into().ok()?));
        let revision = integer()?;
        let number = integer()?;
        let unix_millis = integer()?;
        let key_length = usize::try_from(integer()?).ok()?;
        let value_length = usize::try_from(integer()?).ok()?;

        let key = bytes.split_off(..key_length)?;
        let value = bytes.split_off(..value_length)?;
        Some((Self { kind, revision, number, unix_millis, key, value }, bytes))
    }
}
