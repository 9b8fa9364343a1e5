// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Archiving;

/// <summary>The concurrent activities of the archiver. If several fail, the status reports the first of them.</summary>
internal enum ArchiveActivity
{
    Uploading,
    Following,
    WritingHead,
    Listing,
}

/// <summary>Combines the reports of the archiver's activities into its status. Thread-safe.</summary>
internal sealed class ArchiveTracker(Action<AgentStatus> report, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly AgentFailure?[] _failures = new AgentFailure?[Enum.GetValues<ArchiveActivity>().Length];
    private ArchiveProgress _progress = new(ArchiverState.Starting) { Since = time.GetUtcNow() };
    private DateTimeOffset _completeAt = time.GetUtcNow();
    private ulong? _chain;
    private string? _rival;

    /// <summary>The most recently written chain and whether it has a full backup. Null before the first upload.</summary>
    public (ulong? Chain, bool HasBase) Current
    {
        get
        {
            lock (_lock)
                return (_chain, _progress.State == ArchiverState.Archiving);
        }
    }

    public void SetFailure(ArchiveActivity activity, AgentFailure? failure)
    {
        lock (_lock)
            _failures[(int)activity] = failure;
    }

    /// <inheritdoc cref="ArchiveProgress.Rival"/>
    public void SetRival(string? folder)
    {
        lock (_lock)
            _rival = folder;
    }

    /// <summary>Restores the progress from the stored chain, so that a restart does not reset the reported lag.</summary>
    public void HandleResumed(LogChain chain)
    {
        lock (_lock)
            (_progress, _completeAt) = (_progress with { Index = (long)chain.Last }, chain.Head?.CompleteAt ?? _completeAt);
    }

    public void HandleUploaded(ArchiveBatch batch, long storedBytes, bool isHeadWritten)
    {
        var previous = batch.Segment.Previous;
        lock (_lock)
        {
            if (_chain != previous.Chain)
                (_chain, _progress) = (previous.Chain, new ArchiveProgress(ArchiverState.Starting) { Since = time.GetUtcNow() });

            _completeAt = batch.CompleteAt ?? _completeAt;
            var index = (long)previous.Index + batch.Segment.Entries.Count;
            _progress = _progress with
            {
                Index = index,
                RecoverableTo = (isHeadWritten ? batch.CompleteAt : null) ?? _progress.RecoverableTo,
                BytesSinceBackup = _progress.BytesSinceBackup + (index > _progress.BackupIndex ? storedBytes : 0),
            };
        }
    }

    public void HandleListed(BackupCatalog catalog, LogArchive archive, LogChain chain)
    {
        var bases = chain.SelectBases(catalog.Backups).ToList();
        var backupIndex = bases.FirstOrDefault()?.Manifest.LogIndex ?? 0;
        var hasGap = archive.Chains.Any(other => other.Last + 1 < chain.Start)
            || (chain.Segments is [var first, ..] && chain.GetReach(first.Name.First) < chain.Last);
        var state = bases.Count > 0 ? ArchiverState.Archiving : hasGap ? ArchiverState.Gap : ArchiverState.AwaitingBackup;
        lock (_lock)
        {
            if (_chain != chain.Start)
                return;

            _progress = _progress with
            {
                State = state,
                Since = state == _progress.State ? _progress.Since : time.GetUtcNow(),
                RecoverableFrom = bases.LastOrDefault()?.Manifest.CompletedAt,
                BackupIndex = (long)backupIndex,
                BytesSinceBackup = chain.Segments.Where(segment => segment.Name.Last > backupIndex).Sum(static segment => segment.Bytes),
            };
        }
    }

    public void Publish()
    {
        lock (_lock)
        {
            var progress = _progress with { LagSeconds = Math.Max(0, (time.GetUtcNow() - _completeAt).TotalSeconds), Rival = _rival };
            report(new AgentStatus
            {
                Failure = Array.Find(_failures, static failure => failure is not null),
                Archive = progress.RecoverableFrom <= progress.RecoverableTo ? progress : progress with { RecoverableTo = null },
            });
        }
    }
}
