// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Host.Tests.Kubernetes;

public sealed class ApiFaultsTests
{
    /// <param name="writes">The templates that are written in turn. A question mark means that the response is lost.</param>
    [Theory]
    [InlineData("new held new", 0)]
    [InlineData("new held? new", 0)]
    [InlineData("new held new? new", 0)]
    [InlineData("new new", 1)]
    [InlineData("new new? new", 1)]
    [InlineData("new held? new new", 1)]
    public async Task Reports_a_repeated_template_unless_another_one_came_between(string writes, int repeated)
    {
        var server = new LosingServer();
        using var faults = new ApiFaults { InnerHandler = server };
        using var client = new HttpClient(faults);

        foreach (var write in writes.Split(' '))
        {
            server.LosesResponse = write.EndsWith('?');
            using var body = new StringContent(write.TrimEnd('?'));
            var error = await Record.ExceptionAsync(() =>
                client.PatchAsync(new Uri("http://localhost/statefulsets/db"), body, TestContext.Current.CancellationToken));
            Assert.Equal(server.LosesResponse, error is not null);
        }

        Assert.Equal(repeated, faults.RepeatedWrites.Count());
    }

    private sealed class LosingServer : HttpMessageHandler
    {
        public bool LosesResponse { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            LosesResponse ? throw new HttpRequestException("the response is lost") : Task.FromResult(new HttpResponseMessage());
    }
}
