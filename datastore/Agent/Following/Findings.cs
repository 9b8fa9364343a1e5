// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Collects what the agent's activities find, for its report to the standby and for its log. Thread-safe.</summary>
internal sealed class Findings(AgentReport earlier, ILogger logger)
{
    /// <summary>The source is sampled four times per second. Older samples suffice to date a standby that is far behind.</summary>
    private const int SamplesMax = 10_000;

    private readonly Lock _lock = new();
    private readonly AgentReport _report = earlier.Clone();
    private readonly Dictionary<string, (string Text, bool IsStall)> _problems = [];
    private readonly Queue<(long Revision, long Timestamp)> _samples = [];
    private readonly ReportChange _next = new();
    private long? _currentAt;

    public AgentReport Report => Change(static report => report.Clone());

    /// <summary>Whether the watch runs, and continues the standby's history.</summary>
    public bool IsWatching { get; set; }

    public T Change<T>(Func<AgentReport, T> change)
    {
        lock (_lock)
            return change(_report);
    }

    public void NoteReleased(uint attempt) => Change(_ => _next.ReleasedAttempt = attempt);

    /// <param name="askedAt">The timestamp from before the read.</param>
    public void NoteSource(SourceState state, long askedAt)
    {
        lock (_lock)
        {
            (_report.SourceRevision, _report.IsEtcd, _next.HasContact) = (state.Revision, state.IsEtcd, true);
            if (_samples.Count < SamplesMax)
                _samples.Enqueue((state.Revision, askedAt));
        }
    }

    public void NoteSuccess(string activity)
    {
        lock (_lock)
        {
            if (_problems.Remove(activity))
                logger.LogInformation("Succeeded to {Activity} again", activity);
        }
    }

    /// <param name="activity">Such as "read the source".</param>
    public void NoteFailure(string activity, Exception error)
    {
        var isStall = error is StallException || (error is RpcException { StatusCode: not StatusCode.FailedPrecondition }
            && error.ToFailure().Reason == AgentFailureReason.MemberRejected);
        var text = error is StallException ? error.Message : $"cannot {activity}: {error.ToFailure().Message.TrimEnd('.')}";
        text += isStall && error is RpcException ? "; the agent needs a user with the root role in both clusters" : "";
        lock (_lock)
        {
            if (_problems.GetValueOrDefault(activity).Text != text)
                logger.LogWarning("{Problem}", text);
            _problems[activity] = (text, isStall);
            if (error is StallException { IsDivergence: true })
                _next.Divergence = text;
        }
    }

    public void ThrowIfStalled(string except)
    {
        lock (_lock)
        {
            if (_problems.FirstOrDefault(problem => problem.Key != except && problem.Value.IsStall).Value.Text is { } text)
                throw new StallException(text);
        }
    }

    /// <summary>Returns the time since the source has last had no revision beyond this one, or null if that is unknown.</summary>
    public TimeSpan? GetLag(long revision)
    {
        lock (_lock)
        {
            while (_samples.TryPeek(out var sample) && sample.Revision <= revision)
                _currentAt = _samples.Dequeue().Timestamp;
            return IsWatching && _currentAt is { } timestamp ? TimeProvider.System.GetElapsedTime(timestamp) : null;
        }
    }

    public ReportChange TakeReport(StandbyStatus status)
    {
        lock (_lock)
        {
            var (change, problem) = (_next.Clone(), _problems.Values.OrderBy(static one => !one.IsStall).FirstOrDefault());
            (change.Report, _next.HasContact) = (_report.Clone(), false);
            (change.Report.Problem, change.Report.IsStalled) = (problem.Text ?? "", problem.IsStall);
            if (GetLag(status.Header.Revision) is { } lag)
                change.LagMs = (long)lag.TotalMilliseconds;
            return change;
        }
    }
}
