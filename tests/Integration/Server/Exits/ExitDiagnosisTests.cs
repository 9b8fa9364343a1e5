// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Server.Lifecycle.Stopping;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Storage.Log;

namespace Raft.Server.Tests.Exits;

/// <summary>Tests the exit codes and remedies of failures that are hard to cause in a real process.</summary>
[Trait("Starts", "nothing")]
public sealed class ExitDiagnosisTests
{
    [Theory]
    [InlineData("Permission denied", "read and write that path")]
    [InlineData("Operation not permitted", "immutable")]
    [InlineData("Read-only file system", "Make its volume writable")]
    [InlineData("No space left on device", "Free space")]
    [InlineData("Disk quota exceeded", "disk quota")]
    [InlineData("Too many open files", "ulimit -n")]
    [InlineData("Cannot allocate memory", "memory limit")]
    public void A_limit_of_the_system_never_gets_a_member_replaced(string text, string remedy)
    {
        Exception[] errors =
        [
            new LogFailedException(new IOException(text)),
            new DataDirectoryException(DataDirectoryProblem.Corrupt, $"Corruption: IO error: 000012.sst: {text}"),
            new AggregateException(new InvalidOperationException("a task failed", new IOException(text))),
        ];

        Assert.All(errors.Select(error => Diagnose(error)), diagnosis =>
        {
            Assert.Equal(ExitCodes.CannotStart, diagnosis.ExitCode);
            Assert.Contains(remedy, diagnosis.Remedy);
            Assert.DoesNotContain("empty", diagnosis.Remedy);
        });
    }

    [Fact]
    public void A_lack_of_memory_keeps_the_amount_that_is_needed()
    {
        var diagnosis = Diagnose(new InsufficientMemoryException("The replay needs 900 MiB."));

        Assert.Equal((ExitCodes.CannotStart, "The replay needs 900 MiB."), (diagnosis.ExitCode, diagnosis.Cause));
        Assert.Contains("memory limit", diagnosis.Remedy);
    }

    [Fact]
    public void Damage_gets_an_empty_directory_only_with_a_quorum_and_otherwise_a_salvage()
    {
        var diagnosis = Diagnose(new CorruptLogException("file", 0, "the segment is missing."));

        Assert.Equal(ExitCodes.DataDamaged, diagnosis.ExitCode);
        Assert.DoesNotContain("directory", diagnosis.Cause);
        Assert.Matches("have a quorum if .* Only then, .* no error .* `etcdctl member remove 2a`.* empty data", diagnosis.Remedy);
        Assert.Contains("`raft-server snapshot salvage '/no such/data' FILE`", diagnosis.Remedy);
    }

    [Fact]
    public void Under_the_operator_nobody_is_told_to_change_the_members_by_hand()
    {
        var remedy = Diagnose(new DataLossException("lost"), "--initial-cluster-state=await").Remedy;

        Assert.Contains("kubectl raft replace", remedy);
        Assert.DoesNotContain("etcdctl member", remedy);
    }

    [Fact]
    public void A_failed_disk_or_a_bug_first_gets_a_restart()
    {
        var disk = Diagnose(new IOException("The flush failed.", new IOException("Input/output error")));
        var bug = Diagnose(new InvariantViolationException("two leaders"));

        Assert.Equal((ExitCodes.Failed, ExitCodes.Failed), (disk.ExitCode, bug.ExitCode));
        Assert.StartsWith("The flush failed. Input/output error. Keep the data directory. Check the disk, and start", disk.Message);
        Assert.StartsWith("InvariantViolationException: two leaders. Keep the data directory. Start the member again.", bug.Message);
    }

    private static ExitDiagnosis Diagnose(Exception error, params string[] flags)
    {
        var (options, _) = OptionsReader.Read(["--data-dir=/no such/data", .. flags], static _ => null, TextWriter.Null);
        return ExitDiagnosis.Of(error, options!, memberId: 0x2a, hasStarted: true);
    }
}
