//! Configures RocksDB for the replicas' stores.
//!
//! One process can run many replicas, each with its own database. To bound the memory of the whole
//! process, all of them are opened with one `StoreContext`, which holds a shared cache.

use std::sync::Once;
use std::thread::JoinHandle;

use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompressionType, DBRecoveryMode, Env,
    LogLevel, LruCacheOptions, Options, SliceTransform, WriteBufferManager,
};
use smt_types::ReplicaIndex;

const MIB: usize = 1024 * 1024;

/// The maximum size of one store's write buffer at the first seat, in bytes.
const WRITE_BUFFER_BYTES_MAX: usize = 32 * MIB;

/// The smallest part into which the cache is divided, in bytes. RocksDB limits each part by itself,
/// and write buffers pin pieces of 256 KiB at random, which would overfill smaller parts.
const CACHE_PART_BYTES: usize = 2 * MIB;

/// Bytes per data block. Tables with small blocks have large indexes, which displace data in the
/// cache.
const BLOCK_BYTES: usize = 16 * 1024;

/// The minimum length, in bytes, of values that are written to separate blob files. Such values are
/// mostly batches of payments. Compaction then moves only a pointer instead of the value.
///
/// Replaced and deleted values stay on disk until their whole file is unused, or until a
/// [`Reclaimer`](crate::Reclaimer) has RocksDB move the file's live values elsewhere.
const BLOB_BYTES_MIN: u64 = 4 * 1024;

/// The size of the write-ahead log, as a multiple of the write buffer's size, at which the oldest
/// data is flushed. This bounds the log that a restart has to replay.
const LOG_BUFFERS: u64 = 4;

/// The number of flushed tables that are merged into level 1 at once. Most keys are random, so each
/// merge rewrites all of level 1, and fewer, larger merges cost less. The price is that a lookup of
/// a missing key checks this many Bloom filters.
const FLUSHED_TABLES: i32 = 10;

/// The number of bytes that a compaction reads ahead in each of its input tables. RocksDB's default
/// of 2 MiB for a dozen tables would fragment the process's memory.
const READ_AHEAD_BYTES: usize = 256 * 1024;

/// The size of level 1, as a multiple of the write buffer's size. Each further level is ten times
/// as large.
const LEVEL_BUFFERS: u64 = 8;

/// The number of tables at which a span of the index is merged before its end. A span of full
/// tables ends with fewer.
pub(super) const SPAN_TABLES: i32 = 40;

/// The length of the part of a span's keys that its filters know: the column, and the id of a
/// payment or the address of an account.
pub(super) const SUBJECT_BYTES: usize = 33;

static BACKGROUND: Once = Once::new();

/// Starts RocksDB's threads for flushes and compactions with a lower priority, so that payments go
/// first. The threads inherit their priority from the temporary thread that starts them.
///
/// RocksDB's own setting for this selects the lowest priority, with which writes would stall on a
/// busy machine. If this function fails, RocksDB starts the threads itself.
fn start_background_threads() {
    let start = || {
        smt_base::process::lower_priority();
        if let Ok(mut env) = Env::new() {
            env.set_high_priority_background_threads(1);
            env.set_low_priority_background_threads(1);
        }
    };
    drop(std::thread::Builder::new().spawn(start).map(JoinHandle::join));
}

/// The block cache and the write-buffer budget of all stores of a process. Write buffers count as
/// part of the cache, so `cache_bytes` limits both.
#[derive(Clone)]
pub struct StoreContext {
    cache: Cache,
    write_buffers: WriteBufferManager,
    write_buffer_bytes: usize,
    /// By how many sixteenths the limits are raised at which a store flushes.
    delay: usize,
}

impl StoreContext {
    /// Creates the shared resources. `write_buffer_bytes` is the part of `cache_bytes` that the
    /// unflushed writes of all stores may use. When that part is used up, a store flushes before it
    /// writes more.
    #[must_use]
    pub fn new(cache_bytes: usize, write_buffer_bytes: usize) -> Self {
        BACKGROUND.call_once(start_background_threads);
        let parts = (cache_bytes / CACHE_PART_BYTES).clamp(1, 64);
        let mut cache_options = LruCacheOptions::default();
        cache_options.set_capacity(cache_bytes);
        cache_options.set_num_shard_bits(parts.ilog2().cast_signed());
        let cache = Cache::new_lru_cache_opts(&cache_options);
        // `false` tells RocksDB not to stall all writers when the budget is exceeded.
        let write_buffers = WriteBufferManager::new_write_buffer_manager_with_cache(
            write_buffer_bytes,
            false,
            cache.clone(),
        );
        Self { cache, write_buffers, write_buffer_bytes, delay: 0 }
    }

    /// Returns the context for the store of `seat`. All replicas of a shard store the same data, so
    /// with equal limits they would all flush at once, and no quorum would answer quickly. So each
    /// of five seats flushes a sixteenth later than the one before.
    #[must_use]
    pub fn for_seat(&self, seat: ReplicaIndex) -> Self {
        Self { delay: usize::from(seat.0 % 5), ..self.clone() }
    }

    /// Raises a limit at which a store flushes, as [`StoreContext::for_seat`] has asked.
    pub(super) fn delayed(&self, limit: usize) -> usize {
        limit.saturating_add(limit.saturating_mul(self.delay) / 16)
    }

    /// Returns the number of bytes of unflushed writes held by all stores.
    #[must_use]
    pub fn write_buffer_bytes_used(&self) -> usize {
        self.write_buffers.get_usage()
    }

    /// Returns the size of one store's write buffer, in bytes. The index holds as much in memory.
    pub(super) fn write_buffer_bytes(&self) -> usize {
        self.delayed((self.write_buffer_bytes / 4).clamp(64 * 1024, WRITE_BUFFER_BYTES_MAX))
    }

    /// Returns the options of the index's database, and of its request ids.
    pub(super) fn id_options(&self) -> Options {
        let mut options = self.options(false);
        options.set_enable_blob_files(false);
        // A look-up misses in all tables but one, so all need their filters and should stay open.
        options.set_optimize_filters_for_hits(false);
        options.set_max_open_files(4096);
        options.set_compression_per_level(&[]);
        options.set_compression_type(DBCompressionType::Lz4);
        options
    }

    /// Returns the options of a span of the index, whose tables become one once `tables` overlap.
    pub(super) fn span_options(&self, tables: i32) -> Options {
        const NO_LIMIT: u64 = 1 << 40;
        let (mut options, mut table) = (self.id_options(), self.table_options());
        // So reading an account's history skips the tables that have nothing of that account.
        options.set_prefix_extractor(SliceTransform::create_fixed_prefix(SUBJECT_BYTES));
        table.set_whole_key_filtering(false);
        options.set_block_based_table_factory(&table);
        options.set_num_levels(2);
        options.set_level_zero_file_num_compaction_trigger(tables);
        options.set_level_zero_slowdown_writes_trigger(i32::MAX);
        options.set_level_zero_stop_writes_trigger(i32::MAX);
        options.set_max_bytes_for_level_base(NO_LIMIT);
        options.set_target_file_size_base(NO_LIMIT);
        options
    }

    fn table_options(&self) -> BlockBasedOptions {
        let mut table = BlockBasedOptions::default();
        table.set_block_cache(&self.cache);
        table.set_block_size(BLOCK_BYTES);
        // Keep index and filter blocks in the shared cache: memory stays bounded for any number of
        // tables.
        table.set_cache_index_and_filter_blocks(true);
        table.set_cache_index_and_filter_blocks_with_high_priority(true);
        table.set_pin_l0_filter_and_index_blocks_in_cache(true);
        table.set_bloom_filter(10.0, false);
        // Divide each table's filter into small pieces, which needs a divided index too. A table of
        // short rows has a filter of megabytes. That would not stay in its part of the cache, so
        // each lookup would read it from the file again.
        table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
        table.set_partition_filters(true);
        table.set_optimize_filters_for_memory(true);
        table
    }

    /// Returns the RocksDB options for one store, with the shared cache and write-buffer budget. If
    /// `create` is set, the database must not exist yet. Otherwise it must exist.
    pub(super) fn options(&self, create: bool) -> Options {
        let mut options = Options::default()
            .get_options_from_string(TEXT_OPTIONS)
            .expect("RocksDB knows these options");
        options.set_block_based_table_factory(&self.table_options());
        options.set_write_buffer_manager(&self.write_buffers);
        options.create_if_missing(create);
        options.set_error_if_exists(create);

        // Point-in-time recovery replays the write-ahead log up to the first damage, and `wal.rs`
        // checks beforehand that this drops no synced data. The manifest lists the closed log
        // files, so a missing or truncated one is noticed.
        options.set_paranoid_checks(true);
        options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
        options.set_track_and_verify_wals_in_manifest(true);

        // Limit memory and file descriptors for up to a hundred stores in a process.
        let write_buffer = self.write_buffer_bytes();
        let buffer_bytes = u64::try_from(write_buffer).unwrap_or(u64::MAX);
        let log_bytes = buffer_bytes.saturating_mul(LOG_BUFFERS);
        options.set_write_buffer_size(write_buffer);
        options.set_max_write_buffer_number(2);
        options.set_arena_block_size(64 * 1024);
        options.set_max_total_wal_size(log_bytes);
        options.set_target_file_size_base(buffer_bytes.saturating_mul(2));
        options.set_max_bytes_for_level_base(buffer_bytes.saturating_mul(LEVEL_BUFFERS));
        options.set_level_zero_file_num_compaction_trigger(FLUSHED_TABLES);
        options.set_compaction_readahead_size(READ_AHEAD_BYTES);
        options.set_max_open_files(32);
        options.set_table_cache_num_shard_bits(1);
        options.set_max_background_jobs(2);
        // Write tables to disk incrementally. One large sync at the end of a table would delay the
        // syncs of the write-ahead log.
        options.set_bytes_per_sync(MIB as u64);
        options.set_skip_stats_update_on_db_open(true);
        // New data is mostly hashes, keys and signatures, and is soon rewritten. So compress only
        // the older tables, from level 2 on, and the blob files, which are seldom rewritten.
        let none = DBCompressionType::None;
        let settled = DBCompressionType::Lz4;
        options
            .set_compression_per_level(&[none, none, settled, settled, settled, settled, settled]);

        options.set_enable_blob_files(true);
        options.set_min_blob_size(BLOB_BYTES_MIN);
        options.set_blob_compression_type(settled);
        // Build no Bloom filters for the last level. They would take nine tenths of all filter
        // space, and lookups of missing keys are rare.
        options.set_optimize_filters_for_hits(true);

        // Without a limit the manifest grows to 1 GiB.
        options.set_max_manifest_file_size(4 * MIB);
        options.set_log_level(LogLevel::Warn);
        options.set_keep_log_file_num(2);
        options.set_max_log_file_size(MIB);
        options.set_stats_dump_period_sec(0);
        options.set_stats_persist_period_sec(0);
        options
    }
}

/// Options that RocksDB's C interface accepts only as text.
///
/// The only such option makes the write buffer start its search for a new key's position at the
/// previous key of the same column (the same first byte), instead of at the top of its skip list.
/// That makes inserting keys in sorted order cheaper.
const TEXT_OPTIONS: &str = "memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix.1";

/// Options that RocksDB's C interface can only set in an open database.
///
/// Compaction replaces tables all the time. By default, index and filter blocks of deleted tables
/// stay in the cache until their space is needed, which wastes about 20 bytes per payment. With
/// this value they are removed together with their table.
pub(super) const OPEN_OPTIONS: [(&str, &str); 1] = [("uncache_aggressiveness", "10000")];

impl std::fmt::Debug for StoreContext {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StoreContext")
            .field("write_buffer_bytes", &self.write_buffer_bytes)
            .finish_non_exhaustive()
    }
}
