// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.Metrics;
using Raft.Protocol.Etcd;
using Raft.Server.Connections.Tls;
using Raft.Server.Settings;

namespace Raft.Server.Logs.Audit;

/// <summary>The audit log. A thread of its own writes the lines, so that a blocked or full destination delays no call.</summary>
internal sealed class AuditLog : IDisposable
{
    /// <summary>The pause after a write, in which further lines collect. A member that is killed loses these.</summary>
    private static readonly TimeSpan BatchTime = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long the start and the stop of the process wait for the destination.</summary>
    private static readonly TimeSpan WriterTimeout = TimeSpan.FromSeconds(2);

    private readonly ServerOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly AuditQueue _queue;
    private readonly Counter[] _accepted, _dropped;
    private readonly Thread? _writer;
    private readonly TaskCompletionSource<Exception?> _firstWrite = new();

    /// <exception cref="CannotStartException">The file cannot be written, and waiting would not help.</exception>
    public AuditLog(ServerOptions options, TimeProvider time, ILogger<AuditLog> logger)
    {
        (_options, _time, _logger, _queue) = (options, time, logger, new(time));
        _accepted = CreateCounters("raft_server_audit_lines_total", "Lines that have entered the audit log.");
        _dropped = CreateCounters("raft_server_audit_dropped_lines_total", "Lines that the audit log has dropped for a full buffer.");
        if (!Includes(AuditClass.Administration))
            return;

        AddEvent("Start");
        _writer = new(Run) { IsBackground = true, Name = "audit" };
        _writer.Start();
        var error = _firstWrite.Task.Wait(WriterTimeout) ? _firstWrite.Task.Result : null;
        if (error is DirectoryNotFoundException or UnauthorizedAccessException)
            throw new CannotStartException($"--audit-output: {error.Message} Name a file in a folder to which this user can write.");
    }

    public MetricSet Metrics { get; } = new();

    public bool Includes(AuditClass kind) => _options.Audit.Level >= kind switch
    {
        AuditClass.Read => AuditLevel.All,
        AuditClass.Write => AuditLevel.Writes,
        _ => AuditLevel.Administration,
    };

    public void Add(AuditEntry entry)
    {
        if (!Includes(entry.Class))
            return;

        // Anyone can make a call of administration fail, for example with an invalid request.
        var buffer = entry is { Class: AuditClass.Administration, Result: AuditResult.Failed } ? AuditClass.Denial : entry.Class;
        var isAccepted = _queue.TryAdd(AuditLine.Format(entry, _options.Name, _time.GetUtcNow()), entry.Class, buffer);
        (isAccepted ? _accepted : _dropped)[(int)entry.Class].Add(1);
    }

    /// <summary>Records something that has happened to this member without a call.</summary>
    /// <param name="request">The call that would have done the same.</param>
    public void AddEvent(string name, long revision = 0, IMessage? request = null) =>
        Add(new(AuditClass.Administration, $"Member/{name}") { Revision = revision, Request = request });

    public void AddRefusal(RefusedCertificate certificate) =>
        Add(new(AuditClass.Denial, certificate.WasAccepted ? "TLS/Close" : "TLS/Handshake", AuditResult.Denied)
        {
            Certificate = certificate,
            Status = new(StatusCode.Unauthenticated, certificate.Reason),
        });

    /// <inheritdoc cref="Node.NodePorts.LeaseRevoked"/>
    public void AddRevocation(long lease, RevokedKeys keys, bool hasExpired) =>
        Add(new(AuditClass.Write, hasExpired ? "Lease/Expire" : "Lease/ContinueRevocation")
        {
            Request = new LeaseRevokeRequest { ID = lease },
            Revoked = keys,
            Revision = keys.Revision,
            HasChanged = true,
        });

    public void Dispose()
    {
        AddEvent("Stop");
        _queue.Close();
        if (_writer?.Join(WriterTimeout) == false)
            _logger.AuditLinesLost(_options.Audit.Output);
    }

    private Counter[] CreateCounters(string name, string help)
    {
        var family = Metrics.Counters(name, help, "class");
        return Array.ConvertAll(Enum.GetValues<AuditClass>(), kind => family.With(AuditLine.NameOf(kind)));
    }

    private void Run()
    {
        using var output = new AuditOutput(_options.Audit.Output);
        for (AuditBatch? batch = null; (batch = _queue.Take(batch)) is not null; Thread.Sleep(BatchTime))
        {
            if (batch.FirstDrop is { } since)
                batch.Add(DescribeDrops(batch, since));
            batch.Drain(lines => Write(output, lines));
        }
    }

    /// <summary>Tries until the destination has the lines. Meanwhile, the queue fills, and then drops new ones.</summary>
    private void Write(AuditOutput output, ReadOnlySpan<byte> lines)
    {
        for (var hasFailed = false; ; hasFailed = true)
        {
            try
            {
                output.Write(ref lines);
                _firstWrite.TrySetResult(null);
                return;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
            {
                // A file that exceeds the limit of the process or of its file system causes an ArgumentException.
                _firstWrite.TrySetResult(error);
                if (!hasFailed)
                    _logger.AuditOutputFailed(_options.Audit.Output, error.Message);
                Thread.Sleep(RetryInterval);
            }
        }
    }

    private ReadOnlySpan<byte> DescribeDrops(AuditBatch batch, DateTimeOffset since) =>
        AuditLine.Format(new(AuditClass.Administration, "Audit/Drop"), _options.Name, _time.GetUtcNow(), json =>
        {
            AuditLine.WriteTime(json, JsonEncodedText.Encode("since"), since);
            json.WriteStartObject("dropped"u8);
            foreach (var kind in Enum.GetValues<AuditClass>())
                json.WriteNumber(AuditLine.NameOf(kind), batch.Dropped[(int)kind]);
            json.WriteEndObject();
        });
}
