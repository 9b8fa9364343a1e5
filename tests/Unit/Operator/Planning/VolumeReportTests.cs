// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

public sealed class VolumeReportTests
{
    [Theory]
    [InlineData(8192, 8000, 0, null)]
    [InlineData(1024, 1000, 0, "QuotaTooLarge")]
    [InlineData(1024, 200, 700, "NearlyFull")]
    [InlineData(8192, 500, 100, "NearlyFull")]
    [InlineData(500_000, 10_000, 100, null)] // a node's disk, with room for the whole quota
    public void Warns_if_the_volume_fills_up_before_the_quota(long totalMiB, long freeMiB, long storeMiB, string? reason)
    {
        var conditions = Report(status => status with
        {
            VolumeBytes = (totalMiB << 20, freeMiB << 20),
            StoreBytes = storeMiB << 20,
            QuotaBytes = 2L << 30,
        }).Conditions!;

        var warning = conditions.FirstOrDefault(condition => condition.Type == ConditionTypes.VolumeAtRisk);
        Assert.Equal(reason, warning?.Reason);
        Assert.True(warning is null || warning.Message!.Contains("spec.storage.size", StringComparison.Ordinal));
    }

    [Fact]
    public void Full_volumes_make_the_cluster_read_only()
    {
        var status = Report(report => report with { AreVolumesFull = true });

        Assert.Equal("ReadOnly", status.Condition(ConditionTypes.Available).Reason);
        Assert.Contains("spec.storage.size", status.Condition(ConditionTypes.NoSpace).Message, StringComparison.Ordinal);
    }

    private static RaftClusterStatus Report(Func<MemberReport, MemberReport> change) =>
        new ObservationBuilder(TestResources.Cluster()).WithReports(change).Plan().Status;
}
