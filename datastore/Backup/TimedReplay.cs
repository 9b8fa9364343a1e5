// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Node;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Backup;

/// <summary>Replays a log up to a time, for callers that do not resolve the time themselves.</summary>
/// <remarks>An entry cannot be undone, so those from the first late timestamp on wait in a file until the end of the log.</remarks>
internal sealed class TimedReplay : IDisposable
{
    private readonly OfflineStateMachine _machine;
    private readonly ReplayTarget _target;
    private readonly TimeLocator _locator;
    private readonly TargetedReplay _certain;
    private readonly FileStream _uncertain;
    private ulong _last;
    private bool _isUncertain;

    public TimedReplay(OfflineStateMachine machine, ReplayTarget target, string directory)
    {
        (_machine, _target, _certain, _last) = (machine, target, new(machine, new()), machine.Applied.Index.Value);
        _locator = new(Math.Max(target.TimeUnixMs, -TimeLocator.Never) - (target.Exclusive ? 1 : 0));
        using var view = machine.OpenView();
        _locator.Add(view.ClockUnixMs, new(0, IsExact: false));
        _isUncertain = _locator.IsLate;
        _uncertain = File.Create(Path.Combine(directory, "uncertain-entries"), 1 << 16, FileOptions.DeleteOnClose);
    }

    public void Dispose() => _uncertain.Dispose();

    public void Add(RaftEntry entry)
    {
        if (entry.Index > _last && OfflineStateMachine.GetTimeUnixMs(entry) is > 0 and var unixMs)
            _locator.Add(unixMs, new((long)entry.Index - 1));
        (_last, _isUncertain) = (Math.Max(_last, entry.Index), _isUncertain || _locator.IsLate);
        if (_isUncertain)
            entry.WriteDelimitedTo(_uncertain);
        else
            _certain.Apply(entry, onChange: null);
    }

    public void Complete()
    {
        var place = _locator.Complete(new((long)_last))[^1];
        var replay = place.IsExact
            ? new TargetedReplay(_machine, new() { LogIndex = (ulong)place.Position })
            : throw TargetedReplay.PastTarget(_machine, _target);
        var bytes = _uncertain.Length;
        for (_uncertain.Position = 0; _uncertain.Position < bytes && !replay.IsReached;)
            replay.Apply(RaftEntry.Parser.ParseDelimitedFrom(_uncertain), onChange: null);
        replay.EnsureReached();
    }
}
