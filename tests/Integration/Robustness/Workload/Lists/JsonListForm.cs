// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload.Lists;

/// <summary>Lists and watches through the JSON gateway, over HTTP/1.1.</summary>
/// <param name="logsIn">Whether the cluster has users. The gateway disregards client certificates, so the client needs a token.</param>
internal sealed class JsonListForm(IReadOnlyList<TestbedMember> members, bool logsIn) : IListForm
{
    private readonly HttpClient _http = new(members[0].CreateHandler(TestbedAccess.Client));
    private int _current;
    private string? _token;

    public string Name => "JSON";

    /// <exception cref="Google.Protobuf.InvalidJsonException">The body has ended regularly, but in the middle of the list.</exception>
    public async Task<RangeResponse> ListAsync(RangeRequest request, TimeSpan pause, CancellationToken stop)
    {
        await LogInAsync(stop);
        using var response = await PostAsync("kv/range", $"{request}", stop);
        await Task.Delay(pause, stop);
        return RangeResponse.Parser.ParseJson(await response.Content.ReadAsStringAsync(stop));
    }

    public async IAsyncEnumerable<WatchResponse> WatchAsync(WatchRequest[] requests, [EnumeratorCancellation] CancellationToken stop)
    {
        await LogInAsync(stop);
        using var response = await PostAsync("watch", string.Concat(requests.AsEnumerable()), stop);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(stop));
        while (await lines.ReadLineAsync(stop) is { } line && JsonElement.Parse(line).TryGetProperty("result", out var result))
            yield return WatchResponse.Parser.ParseJson(result.GetRawText());
    }

    /// <summary>Also forgets the token, because a member that has restarted or installed a snapshot no longer knows it.</summary>
    public void SwitchMember() => (_current, _token) = (_current + 1, null);

    public void Dispose() => _http.Dispose();

    private async Task LogInAsync(CancellationToken stop)
    {
        if (!logsIn || _token is not null)
            return;
        var login = new AuthenticateRequest { Name = TestbedAccess.Gateway, Password = TestbedAccess.GatewayPassword };
        using var response = await PostAsync("auth/authenticate", $"{login}", stop);
        _token = AuthenticateResponse.Parser.ParseJson(await response.Content.ReadAsStringAsync(stop)).Token;
    }

    private async Task<HttpResponseMessage> PostAsync(string path, string json, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{members[_current % members.Count].ClientUrl}/v3/{path}");
        request.Content = new StringContent(json);
        if (_token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", _token);
        var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        if (response.StatusCode == HttpStatusCode.OK)
            return response;
        using (response)
            throw new HttpRequestException(await response.Content.ReadAsStringAsync(stop));
    }
}
