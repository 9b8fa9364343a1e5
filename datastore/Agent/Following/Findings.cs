// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Collects what the agent's activities find, for its report to the standby and for its log. Thread-safe.</summary>
internal sealed class Findings(TimeProvider time, ILogger logger)
{
    /// <summary>The source is sampled four times per second. Older samples suffice to date a standby that is far behind.</summary>
    private const int SamplesMax = 10_000;

    private const string FreezeActivity = "find the source unfrozen";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (string Text, Severity Severity)> _problems = [];
    private readonly Queue<(long Revision, long Timestamp)> _samples = [];
    private readonly ReportChange _next = new();
    private AgentReport _report = new();
    private long? _currentAt;

    /// <summary>The report names the most severe problem.</summary>
    private enum Severity
    {
        Warning,
        Failure,
        Obstacle,
        Stall,
    }

    public AgentReport Report => Change(static report => report.Clone());

    /// <summary>Whether another standby had frozen the source when it last responded.</summary>
    public bool HasForeignFreeze => Change(_ => _problems.ContainsKey(FreezeActivity));

    /// <summary>Takes over what an earlier agent has reported.</summary>
    public void Continue(AgentReport earlier) => Change(_ => _report = earlier.Clone());

    public T Change<T>(Func<AgentReport, T> change)
    {
        lock (_lock)
            return change(_report);
    }

    /// <summary>Returns the rule for temporary failures of an activity. The caller notes its success.</summary>
    public Retry RetryOf(string activity) => new() { OnFailure = error => NoteFailure(activity, error), Time = time };

    public void NoteReleased(uint attempt) => Change(_ => _next.ReleasedAttempt = attempt);

    public void NoteContact() => Change(_ => _next.HasContact = true);

    /// <param name="currentAt">The timestamp from before the read, or null if the standby may not share the source's history.</param>
    public void NoteSource(SourceState state, long? currentAt)
    {
        lock (_lock)
        {
            (_report.SourceRevision, _report.IsEtcd) = (state.Revision, state.IsEtcd);

            // The cluster that has frozen the source may have later writes.
            if (currentAt is { } timestamp && !HasForeignFreeze && _samples.Count < SamplesMax)
                _samples.Enqueue((state.Revision, timestamp));
        }
    }

    public void NoteForeignFreeze(bool isFrozen)
    {
        const string Cause = "another standby has frozen the source, or it has a CORRUPT alarm. This standby continues if the source is "
            + "released. If the other one has been promoted, replace this one with a standby of it";
        if (isFrozen)
            NoteFailure(FreezeActivity, new StallException(Cause));
        else
            NoteSuccess(FreezeActivity);
    }

    /// <summary>Reports a future problem, or with null, that it has been resolved.</summary>
    public void NoteWarning(string activity, string? warning)
    {
        if (warning is null)
            Forget(activity);
        else
            Note(activity, (warning, Severity.Warning));
    }

    public void NoteSuccess(string activity)
    {
        if (Forget(activity))
            logger.LogInformation("Succeeded to {Activity} again", activity);
    }

    /// <summary>Removes the problem of an activity that has ended. Returns whether it had one.</summary>
    public bool Forget(string activity) => Change(_ => _problems.Remove(activity));

    /// <param name="activity">Such as "read the source".</param>
    public void NoteFailure(string activity, Exception error)
    {
        (string Text, Severity Severity) problem = error switch
        {
            StallException => (error.Message, Severity.Stall),
            ObstacleException => (error.Message, Severity.Obstacle),
            RpcException { StatusCode: not StatusCode.FailedPrecondition } failed
                when !failed.IsTemporary() && failed.ToFailure().Reason == AgentFailureReason.MemberRejected =>
                ($"{Describe()}; the agent needs a user with the root role in both clusters", Severity.Stall),
            _ => (Describe(), Severity.Failure),
        };
        lock (_lock)
        {
            Note(activity, problem);
            if (error is StallException { IsDivergence: true })
                _next.Divergence = problem.Text;
        }

        string Describe() => $"cannot {activity}: {error.ToFailure().Message.TrimEnd('.')}";
    }

    /// <summary>Returns the time since the source has last had no revision beyond this one, or null if that is unknown.</summary>
    public TimeSpan? GetLag(long revision)
    {
        lock (_lock)
        {
            while (_samples.TryPeek(out var sample) && sample.Revision <= revision)
                _currentAt = _samples.Dequeue().Timestamp;
            return _currentAt is { } timestamp ? time.GetElapsedTime(timestamp) : null;
        }
    }

    public ReportChange TakeReport(StandbyStatus status, bool hasContact = false)
    {
        lock (_lock)
        {
            // Calls are expected to fail while etcd is being stopped.
            var least = status.State is { Phase: >= StandbyState.Types.Phase.Drained, Report.IsEtcd: true } ? Severity.Obstacle : default;
            var problem = (from one in _problems.Values where one.Severity >= least orderby one.Severity descending select one)
                .FirstOrDefault();
            var change = _next.Clone();
            (change.Report, change.HasContact, _next.HasContact) = (_report.Clone(), hasContact || _next.HasContact, false);
            (change.Report.Problem, change.Report.IsStalled) = (problem.Text ?? "", problem.Severity == Severity.Stall);
            if (GetLag(status.Header.Revision) is { } lag)
                change.LagMs = (long)lag.TotalMilliseconds;
            return change;
        }
    }

    private void Note(string activity, (string Text, Severity Severity) problem)
    {
        lock (_lock)
        {
            if (_problems.GetValueOrDefault(activity).Text != problem.Text)
                logger.LogWarning("{Problem}", problem.Text);
            _problems[activity] = problem;
        }
    }
}
